using Lutra.Node.Model.Options;
using Lutra.Server.Logging;
using Microsoft.Extensions.Logging;

namespace Lutra.Cli.Commands.Serve;

/// <summary>The log of the process.</summary>
/// <param name="Outputs">"stderr", "stdout" or paths of files.</param>
internal sealed record ServeLog(LogLevel Level, bool IsJson, IReadOnlyList<string> Outputs)
{
    private const string StandardError = "stderr";
    private const string StandardOutput = "stdout";

    /// <summary>Whether its reader would also see an error that the command prints.</summary>
    public bool IsPlainStandardError => !IsJson && Outputs is [StandardError];

    public static ServeLog From(OptionValues values, List<string> errors) =>
        new(LevelOf(values, errors), values.Get(OptionTable.LogFormat) == "json", values.Get(OptionTable.LogOutputs));

    /// <param name="promptLog">The file that replaces the terminal while that shows a prompt; null without a prompt.</param>
    public ILoggerFactory Open(NodeMode mode, string? promptLog)
    {
        var style = !IsJson ? LogStyle.Plain : mode == NodeMode.Etcd ? LogStyle.EtcdJson : LogStyle.Json;
        var outputs = promptLog is null ? Outputs.Distinct()
            : Outputs is [StandardError or StandardOutput] ? [promptLog]
            : Outputs.Except([StandardError, StandardOutput]);
        return LogOutput.Open(Level, outputs.Select(output => output switch
        {
            StandardError => LogOutput.StandardError(style),
            StandardOutput => LogOutput.StandardOutput(style),
            _ => new LogOutput(output, style),
        }));
    }

    private static LogLevel LevelOf(OptionValues values, List<string> errors)
    {
        var text = values.Get(OptionTable.LogLevel)!;
        LogLevel? level = text.ToLowerInvariant() switch
        {
            "debug" => LogLevel.Debug,
            "info" => LogLevel.Information,
            "warn" or "warning" => LogLevel.Warning,
            "error" or "dpanic" or "panic" or "fatal" => LogLevel.Error,
            _ => null,
        };
        if (level is null)
            errors.Add($"{values.OriginOf(OptionTable.LogLevel)} is \"{text}\", but must be debug, info, warn or error.");
        return level ?? LogLevel.Information;
    }
}
