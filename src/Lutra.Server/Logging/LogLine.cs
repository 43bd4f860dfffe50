using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Lutra.Abstractions.Text;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Logging;

internal enum LogStyle
{
    Plain,
    Json,

    /// <summary>JSON that begins with the fields that every line of etcd has.</summary>
    EtcdJson,
}

/// <summary>An event of the log. Its lines are those of .NET's console log, which collectors know how to parse.</summary>
/// <param name="State">The values in the message.</param>
internal sealed record LogLine(
    DateTimeOffset Time, LogLevel Level, string Source, int Id, string Message, IEnumerable<KeyValuePair<string, object?>>? State = null,
    Exception? Failure = null)
{
    private string Timestamp => Time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>As .NET abbreviates it, and as etcd calls it.</summary>
    private (string Plain, string Json) LevelName => Level switch
    {
        LogLevel.Trace => ("trce", "debug"),
        LogLevel.Debug => ("dbug", "debug"),
        LogLevel.Information => ("info", "info"),
        LogLevel.Warning => ("warn", "warn"),
        LogLevel.Error => ("fail", "error"),
        _ => ("crit", "fatal"),
    };

    /// <summary>The line without its end.</summary>
    public string Format(LogStyle style) => style == LogStyle.Plain
        ? PrintableText.Of($"{Timestamp} {LevelName.Plain}: {Source}[{Id}] {Message}{(Failure is null ? "" : $" {Failure}")}"
            .ReplaceLineEndings(" "))
        : ToJson(hasEtcdFields: style == LogStyle.EtcdJson);

    private string ToJson(bool hasEtcdFields)
    {
        var line = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(line, new() { Encoder = hasEtcdFields ? JavaScriptEncoder.UnsafeRelaxedJsonEscaping : null });
        json.WriteStartObject();

        // Collectors look for this field, and not for LogLevel.
        json.WriteString("level"u8, LevelName.Json);
        if (hasEtcdFields)
        {
            json.WriteString("ts"u8, Timestamp);
            json.WriteString("caller"u8, Source);
            json.WriteString("msg"u8, Message);
        }

        json.WriteString("Timestamp"u8, Timestamp);
        json.WriteNumber("EventId"u8, Id);
        json.WriteString("LogLevel"u8, Level.ToString());
        json.WriteString("Category"u8, Source);
        json.WriteString("Message"u8, Message);
        if (Failure is not null)
            json.WriteString("Exception"u8, Failure.ToString());
        json.WriteStartObject("State"u8);
        foreach (var (name, value) in (State ?? []).DistinctBy(field => field.Key))
            WriteField(json, name, value);
        json.WriteEndObject();
        json.WriteEndObject();
        json.Flush();
        return Encoding.UTF8.GetString(line.WrittenSpan);
    }

    private static void WriteField(Utf8JsonWriter json, string name, object? value)
    {
        switch (value)
        {
            case null:
                json.WriteNull(name);
                break;
            case bool truth:
                json.WriteBoolean(name, truth);
                break;
            case int or uint or long or ulong:
                json.WriteNumber(name, Convert.ToDecimal(value, CultureInfo.InvariantCulture));
                break;
            case double number when double.IsFinite(number):
                json.WriteNumber(name, number);
                break;
            default:
                json.WriteString(name, Convert.ToString(value, CultureInfo.InvariantCulture));
                break;
        }
    }
}
