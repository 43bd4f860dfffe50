using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Lutra.Cli.Documents;
using Lutra.Node.Model.Options;
using Lutra.Server.Rest.Users;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Commands.Users;

/// <summary>Accounts and quotas as YAML or JSON. Only the shape is checked here; the server checks the content.</summary>
internal static class AccessFile
{
    private static readonly JsonTypeInfo<AccountsBody> Shape = AccountsJson.Strict.AccountsBody;

    public static async Task<AccountsBody> ReadAsync(string path, CancellationToken cancellationToken) =>
        Convert(await DocumentFile.ReadTreeAsync(path, cancellationToken), "the file", typeof(AccountsBody)).Deserialize(Shape)!;

    public static string ToYaml(AccountsBody accounts) =>
        YamlSettings.Write(JsonSettings.ReadTree(JsonSerializer.SerializeToUtf8Bytes(accounts, Shape)));

    // The expected type decides what a scalar is, so that a group named 010 or no stays text.
    private static JsonNode Convert(SettingsNode node, string name, Type type)
    {
        var shape = Shape.Options.GetTypeInfo(type);
        return (shape.Kind, node) switch
        {
            (JsonTypeInfoKind.Object, SettingsNode.Mapping mapping) => Convert(mapping, shape),
            (JsonTypeInfoKind.Object, _) => throw Expected("a mapping"),
            (JsonTypeInfoKind.Enumerable, SettingsNode.Sequence list) =>
                new JsonArray([.. list.Items.Select(item => Convert(item, $"each of {name}", shape.ElementType!))]),
            (JsonTypeInfoKind.Enumerable, _) => node is SettingsNode.Scalar { Text: null } ? new JsonArray() : throw Expected("a list"),
            (_, SettingsNode.Scalar { Text: { } text }) when type == typeof(bool?) =>
                bool.TryParse(text, out var truth) ? (JsonNode)truth : throw Expected("true or false"),
            (_, SettingsNode.Scalar { Text: { } text }) when type == typeof(long) =>
                ByteSize.TryParse(text, out var bytes) ? (JsonNode)bytes : throw Expected("a size such as 500MiB"),
            (_, SettingsNode.Scalar { Text: { } text }) =>
                type == typeof(string) || System.Buffers.Text.Base64.IsValid(text) ? (JsonNode)text : throw Expected("base64"),
            _ => throw Expected("a single value"),
        };

        LutraException Expected(string what) => SettingsDocument.Fault(node.Line, $"{name} must be {what}.");
    }

    private static JsonObject Convert(SettingsNode.Mapping mapping, JsonTypeInfo shape)
    {
        var json = new JsonObject();
        foreach (var (name, value) in mapping.Members)
        {
            var field = shape.Properties.FirstOrDefault(each => each.Name == name) ?? throw SettingsDocument.Fault(
                value.Line,
                $"unknown field {SettingNames.Quote(name)}. Use {string.Join(", ", shape.Properties.Select(each => each.Name))}.");
            if (!json.TryAdd(name, Convert(value, name, field.PropertyType)))
                throw SettingsDocument.Fault(value.Line, $"{name} is given twice.");
        }

        return shape.Properties.FirstOrDefault(each => each.IsRequired && !json.ContainsKey(each.Name)) is { } missing
            ? throw SettingsDocument.Fault(mapping.Line, $"the field {missing.Name} is missing.")
            : json;
    }
}
