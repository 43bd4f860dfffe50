using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Lutra.Server.Logging;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace Lutra.Cli.Commands.Serve;

/// <summary>Formats an event as a line of JSON, with <c>level</c> and the fields of .NET's console log.</summary>
/// <param name="hasEtcdFields">The line begins with the fields that every line of etcd has.</param>
internal sealed class JsonLog(bool hasEtcdFields) : ConsoleFormatter(nameof(JsonLog))
{
    private static readonly JsonSerializerOptions readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static string Now() => TimeProvider.System.GetUtcNow().ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var line = Fields(logEntry.LogLevel, logEntry.Category, logEntry.Formatter(logEntry.State, logEntry.Exception), logEntry.Exception);
        line["EventId"] = logEntry.EventId.Id;
        if (logEntry.State is IEnumerable<KeyValuePair<string, object?>> state)
            line["State"] = new JsonObject(state.DistinctBy(field => field.Key).Select(FieldOf));
        textWriter.WriteLine(line.ToJsonString(readable));
    }

    public string Line(LogLevel level, string source, string message, Exception? failure) =>
        Fields(level, source, message, failure).ToJsonString(readable);

    private static KeyValuePair<string, JsonNode?> FieldOf(KeyValuePair<string, object?> field) => new(field.Key, field.Value switch
    {
        null => null,
        bool truth => JsonValue.Create(truth),
        int or long => JsonValue.Create(Convert.ToInt64(field.Value, CultureInfo.InvariantCulture)),
        double number when double.IsFinite(number) => JsonValue.Create(number),
        var other => JsonValue.Create(Convert.ToString(other, CultureInfo.InvariantCulture)),
    });

    private JsonObject Fields(LogLevel level, string source, string message, Exception? failure)
    {
        var time = Now();
        var line = new JsonObject { ["level"] = LevelFormatter.NameOf(level) };
        if (hasEtcdFields)
            (line["ts"], line["caller"], line["msg"]) = (time, source, message);
        (line["Timestamp"], line["LogLevel"], line["Category"], line["Message"]) = (time, level.ToString(), source, message);
        if (failure is not null)
            line["Exception"] = failure.ToString();
        return line;
    }
}
