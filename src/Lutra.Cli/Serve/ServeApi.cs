using Lutra.Cli.Settings;
using Lutra.Node;
using Lutra.Server.Compaction;
using Lutra.Server.Etcd;
using Microsoft.Extensions.Logging;

namespace Lutra.Cli.Serve;

/// <summary>The options for client APIs, automatic compaction and the log.</summary>
/// <param name="MoreAddresses">Additional addresses for clients.</param>
/// <param name="MetricsAddresses">Addresses that serve only metrics and health checks.</param>
/// <param name="LogOutputs">Where the log goes: "stderr", "stdout" or paths of files.</param>
/// <param name="LabDirectory">Null: there is no lab.</param>
internal sealed record ServeApi(
    IReadOnlyList<string> MoreAddresses, IReadOnlyList<string> MetricsAddresses, EtcdFaceOptions Etcd, LogLevel LogLevel,
    IReadOnlyList<string> LogOutputs, bool Console, string? LabDirectory, IReadOnlyList<string> AllowedHosts)
{
    public const string StandardError = "stderr";
    public const string StandardOutput = "stdout";

    private static readonly EtcdFaceOptions defaults = new();

    // A hundred years, the limit of durations.
    private const long RetentionHoursMax = 36_500 * 24;

    /// <summary>Addresses for clients that are bound after a takeover.</summary>
    public IReadOnlyList<string> TakeoverAddresses { get; private init; } = [];

    public static ServeApi From(SettingSource source, List<string> errors) => new(
        Addresses(source, OptionTable.ListenMore, errors),
        Addresses(source, OptionTable.ListenMetrics, errors),
        new EtcdFaceOptions
        {
            WatchProgressInterval = source.Duration(OptionTable.WatchProgressInterval, defaults.WatchProgressInterval),
            KeepAliveInterval = source.Duration(OptionTable.GrpcKeepaliveInterval, defaults.KeepAliveInterval),
            KeepAliveTimeout = source.Duration(OptionTable.GrpcKeepaliveTimeout, defaults.KeepAliveTimeout),
        },
        Level(source, errors),
        source.Find(OptionTable.LogOutputs) is null ? [StandardError] : source.List(OptionTable.LogOutputs),
        source.Flag(OptionTable.Console, true),
        Lab(source, errors),
        AllowedHostsOf(source, errors))
    {
        TakeoverAddresses = Addresses(source, OptionTable.TakeoverListen, errors),
    };

    public static string[] AllowedHostsOf(SettingSource source, List<string> errors)
    {
        var hosts = source.List(OptionTable.AllowedHosts);
        if (source.Find(OptionTable.AllowedHosts) is { } given)
            errors.AddRange(AllowedHostList.Errors(hosts, given.Origin));
        return hosts;
    }

    /// <summary>Null: there is no automatic compaction.</summary>
    public static AutoCompactionOptions? CompactionOf(SettingSource source, List<string> errors)
    {
        var mode = source.Find(OptionTable.AutoCompactionMode);
        var isByRevision = mode is { Text: "revision" };
        if (mode is not null and not { Text: "revision" or "periodic" })
            errors.Add($"{mode.Origin} is \"{mode.Text}\", but must be periodic or revision.");
        if (source.Find(OptionTable.AutoCompactionRetention) is not { Text: not "0" } retention)
            return null;
        if (SettingNumber.TryParse(retention.Text, out var number) && number > 0 && number <= (isByRevision ? long.MaxValue : RetentionHoursMax))
            return isByRevision ? new AutoCompactionOptions { Revisions = number } : new AutoCompactionOptions { Period = TimeSpan.FromHours(number) };
        if (!isByRevision && GoDuration.TryParse(retention.Text, out var period)
            && OptionTable.AutoCompactionRetention.Bounds!.Contains(period))
        {
            return new AutoCompactionOptions { Period = period };
        }

        errors.Add($"{retention.Origin} is \"{retention.Text}\", but must be a number of {(isByRevision ? "revisions" : "hours, or a duration such as 30m")}; 0: never.");
        return null;
    }

    private static string[] Addresses(SettingSource source, OptionInfo option, List<string> errors)
    {
        if (source.Find(option) is not { } given)
            return [];
        string[] addresses = [.. source.List(option).Select(ServeAddress.WithHost)];
        foreach (var address in addresses)
        {
            if (ServeOptions.FaultOfListening(HttpUrl.TryParse(address)?.Address ?? address) is { } fault)
                errors.Add($"{given.Origin}: {fault}");
        }

        return addresses;
    }

    /// <summary>The packaging puts the lab beside the program, under this name.</summary>
    private static string? Lab(SettingSource source, List<string> errors)
    {
        var given = source.Find(OptionTable.LabDir);
        var folder = given?.Text ?? Path.Combine(AppContext.BaseDirectory, $"lutra-lab-{LutraVersion.Text}");
        if (File.Exists(Path.Combine(folder, "_framework", "blazor.webassembly.js")))
            return folder;
        if (given is not null)
            errors.Add($"{given.Origin} is \"{given.Text}\", but there is no lab in that directory. Build it with './pack artifacts lab'.");
        return null;
    }

    private static LogLevel Level(SettingSource source, List<string> errors)
    {
        switch (source.Text(OptionTable.LogLevel, "info").ToLowerInvariant())
        {
            case "debug":
                return LogLevel.Debug;
            case "info":
                return LogLevel.Information;
            case "warn" or "warning":
                return LogLevel.Warning;
            case "error" or "dpanic" or "panic" or "fatal":
                return LogLevel.Error;
            default:
                var given = source.Find(OptionTable.LogLevel)!;
                errors.Add($"{given.Origin} is \"{given.Text}\", but must be debug, info, warn or error.");
                return LogLevel.Information;
        }
    }
}
