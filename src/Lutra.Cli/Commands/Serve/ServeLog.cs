using Lutra.Node.Model.Options;
using Lutra.Server.Diagnostics;
using Lutra.Server.Logging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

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
    public ILoggerFactory Open(NodeMode mode, string? promptLog) => PrintableLogging.Create(builder =>
    {
        // The host logs a failed start with a stack trace before it throws. The command reports the exception in one line.
        builder.SetLevels(Level).AddFilter("Microsoft.Extensions.Hosting", Level == LogLevel.Debug ? LogLevel.Warning : LogLevel.Critical);
        var json = IsJson ? new JsonLog(hasEtcdFields: mode == NodeMode.Etcd) : null;
        var outputs = promptLog is not null && Outputs is [StandardError or StandardOutput] ? [promptLog] : Outputs;
        foreach (var output in outputs)
        {
            if (output is not (StandardError or StandardOutput))
                builder.AddProvider(new FileLog(output, json));
        }

        var (toError, toOutput) = (outputs.Contains(StandardError), outputs.Contains(StandardOutput));
        if (promptLog is not null || !(toError || toOutput))
            return;
        builder.AddLutraConsole(IsJson ? LogFormat.Json : LogFormat.Plain, Level);
        if (mode == NodeMode.Etcd && json is not null)
            builder.AddConsole(console => console.FormatterName = json.Name).Services.AddSingleton<ConsoleFormatter>(json);

        // The console's logger writes to only one of the two streams.
        if (toError && toOutput)
            builder.AddProvider(new FileLog(Console.OpenStandardOutput(), json) { Journal = JournalStream.Output });
        else if (toOutput)
            builder.AddConsole(static console => console.LogToStandardErrorThreshold = LogLevel.None);
    });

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
