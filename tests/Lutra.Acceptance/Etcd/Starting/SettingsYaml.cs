using System.Globalization;
using System.Text;
using Lutra.Server.Options;

namespace Lutra.Acceptance.Etcd.Starting;

/// <summary>Writes flags as etcd's configuration file, which has sections, lists, and nanoseconds for durations.</summary>
internal static class SettingsYaml
{
    private static readonly string[] security = ["cert-file", "key-file", "trusted-ca-file", "client-cert-auth", "auto-tls"];
    private static readonly string[] lists = ["log-outputs", "cipher-suites"];
    private static readonly string[] texts = ["name", "auto-compaction-retention", "initial-cluster-token"];

    /// <param name="options">Each as NAME=VALUE.</param>
    public static string Of(IEnumerable<string> options)
    {
        var yaml = new StringBuilder();
        foreach (var section in options.Select(option => option.Split('=', 2)).GroupBy(option => PlaceOf(option[0]).Section))
        {
            if (section.Key is not null)
                yaml.Append(section.Key).Append(":\n");
            foreach (var option in section)
            {
                yaml.Append(section.Key is null ? "" : "  ").Append(PlaceOf(option[0]).Key).Append(": ")
                    .Append(ValueOf(option[0], option[1])).Append('\n');
            }
        }

        return yaml.ToString();
    }

    private static (string? Section, string Key) PlaceOf(string name) => name.Split('-', 2) switch
    {
        _ when security.Contains(name) => ("client-transport-security", name),
        ["peer", var key] when security.Contains(key) => ("peer-transport-security", key),
        ["socket", var key] => ("socket-options", key),
        _ => (null, name),
    };

    private static string ValueOf(string name, string value) =>
        value.Length == 0 ? ""
        : lists.Contains(name) ? $"[{value}]"
        : texts.Contains(name) ? $"'{value}'"
        : GoDuration.TryParse(value, out var duration) ? $"{duration.Ticks * TimeSpan.NanosecondsPerTick}"
        : bool.TryParse(value, out _) || long.TryParse(value, CultureInfo.InvariantCulture, out _) ? value
        : $"'{value}'";
}
