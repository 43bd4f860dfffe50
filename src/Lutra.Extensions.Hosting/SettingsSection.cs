using System.Globalization;
using Lutra.Abstractions.Text;
using Microsoft.Extensions.Configuration;

namespace Lutra.Extensions.Hosting;

/// <summary>
/// Prepares a configuration section for the binder, which knows no units, and divides the section that node and client share.
/// </summary>
internal static class SettingsSection
{
    public const string Node = "Lutra";

    // CertFile and KeyFile exist on both sides. In a node's section they are the node's.
    private static readonly HashSet<string> OnlyOfClients = new(StringComparer.OrdinalIgnoreCase)
    {
        nameof(LutraClientSettings.Endpoints), nameof(LutraClientSettings.Transport), nameof(LutraClientSettings.User),
        nameof(LutraClientSettings.Password), nameof(LutraClientSettings.CaFile), nameof(LutraClientSettings.Timeout),
        nameof(LutraClientSettings.AttemptTimeout), nameof(LutraClientSettings.ConnectTimeout),
        nameof(LutraClientSettings.AddIdempotencyKeys), nameof(LutraClientSettings.TokenFile),
    };

    private static readonly string[] SignsOfNode =
        ["Label", "Directory", "InMemory", "Address", "ClientAddress", "Peers", "PeerSecret", "AutoMembership", "HistoryRetention"];

    private static readonly string[] DurationEndings = ["Timeout", "Interval", "Retention", "Ttl"];

    /// <summary>The settings of the client with this name.</summary>
    public static IConfiguration OfClient(IConfiguration root, string name)
    {
        var section = root.GetSection(name);
        var isShared = name.Equals(Node, StringComparison.OrdinalIgnoreCase) && SignsOfNode.Any(key => section.GetSection(key).Exists());
        return Copy(section, key => !isShared || OnlyOfClients.Contains(key) || IsPrefix(key), static (_, value) => value);
    }

    /// <param name="convert">Gets the key and the value of each setting.</param>
    public static IConfiguration OfNode(IConfiguration root, Func<string, string, string> convert)
    {
        var section = root.GetSection(Node);
        var isShared = section.GetSection(nameof(LutraClientSettings.Endpoints)).Exists() || root.GetConnectionString(Node) is not null;
        return Copy(section, key => !isShared || !OnlyOfClients.Contains(key), convert);
    }

    /// <summary>Refuses a duration that is a bare number of days, which is how .NET reads "10" and "24:00:00".</summary>
    /// <param name="owner">Begins the message.</param>
    public static void RefuseBareDays(IConfiguration section, string owner)
    {
        foreach (var (key, text) in section.AsEnumerable())
        {
            if (IsDuration(key) && TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var span) && span.Days > 0
                && !text.Contains('.', StringComparison.Ordinal))
            {
                throw new InvalidOperationException($"{owner}: {key.Replace(':', '.')} is \"{text}\", "
                    + $"which .NET reads as {span.Days} days. Write a unit, as in 30s, 10m, 24h or 7d.");
            }
        }
    }

    private static bool IsPrefix(string key) => key.Equals(nameof(LutraClientSettings.Prefix), StringComparison.OrdinalIgnoreCase);

    private static bool IsDuration(string key) => DurationEndings.Any(ending => key.EndsWith(ending, StringComparison.OrdinalIgnoreCase));

    private static IConfigurationRoot Copy(IConfiguration section, Func<string, bool> keeps, Func<string, string, string> convert) =>
        new ConfigurationBuilder().AddInMemoryCollection(
            from setting in section.AsEnumerable(makePathsRelative: true)
            where keeps(setting.Key.Split(':')[0])
            select KeyValuePair.Create(setting.Key, setting.Value is { } value ? convert(setting.Key, Convert(setting.Key, value)) : null))
        .Build();

    private static string Convert(string key, string value) =>
        IsDuration(key) && DurationText.TryParse(value, out var span) ? span.ToString("c", CultureInfo.InvariantCulture) : value;
}
