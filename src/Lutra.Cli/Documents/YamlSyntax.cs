using YamlDotNet.Core;

namespace Lutra.Cli.Documents;

/// <summary>Checks YAML that a person has edited.</summary>
internal static class YamlSyntax
{
    private const int DepthMax = 128;

    /// <returns>The first error with its line; null if there is none.</returns>
    public static string? FindFault(string text)
    {
        using var reader = new StringReader(text);
        try
        {
            var repeated = FindRepeatedName(YamlValue.ReadAll(reader, DepthMax), new(ReferenceEqualityComparer.Instance));
            return repeated is null ? null : $"Line {repeated.Line}: the mapping already has this name.";
        }
        catch (YamlException invalid)
        {
            return $"Line {invalid.Start.Line}: {invalid.Message}";
        }
    }

    // Aliases can repeat a value exponentially often, so each is visited once.
    private static YamlText? FindRepeatedName(IEnumerable<YamlValue> values, HashSet<YamlValue> visited) => values.Where(visited.Add)
        .Select(value => value switch
        {
            YamlList list => FindRepeatedName(list.Items, visited),
            YamlMap map => RepeatedNameOf(map) ?? FindRepeatedName(map.Entries.Select(entry => entry.Value), visited),
            _ => null,
        })
        .FirstOrDefault(name => name is not null);

    private static YamlText? RepeatedNameOf(YamlMap map)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        return map.Entries.Select(entry => entry.Name).FirstOrDefault(name => name.Text != "<<" && !names.Add(name.Text));
    }
}
