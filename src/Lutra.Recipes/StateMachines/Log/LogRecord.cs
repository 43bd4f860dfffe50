using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Lutra.Recipes.StateMachines.Json;

namespace Lutra.Recipes.StateMachines.Log;

/// <summary>One line of a state machine's log: a JSON object, as docs/formats.md describes it.</summary>
/// <param name="Command">The command as JSON; empty in the other kinds of record.</param>
/// <param name="Time">When the command was submitted, in milliseconds since 1970.</param>
/// <param name="Enable">The version that the following commands have; 0: unchanged.</param>
/// <param name="SnapshotAfter">
/// Asks for a snapshot after this batch, and names the position of the previous one. Of several such requests, only the first counts.
/// </param>
internal readonly record struct LogRecord(
    ReadOnlyMemory<byte> Command = default, long Time = 0, int Enable = 0, long SnapshotAfter = 0, LogNote Note = default)
{
    public byte[] Encode()
    {
        // Released readers stop at a new field, but ignore a negative version and a time without a command.
        if (Note is (not NoteKind.None and var kind, var value))
            return Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{{\"enable\":-{(int)kind},\"time\":{value}}}\n"));

        var line = new ArrayBufferWriter<byte>(Command.Length + 64);
        using (var json = new Utf8JsonWriter(line))
        {
            json.WriteStartObject();
            if (!Command.IsEmpty)
            {
                json.WriteNumber("time"u8, Time);
                json.WritePropertyName("command"u8);
                json.WriteRawValue(Command.Span, skipInputValidation: true);
            }

            if (Enable > 0)
                json.WriteNumber("enable"u8, Enable);
            if (SnapshotAfter > 0)
                json.WriteNumber("snapshot_after"u8, SnapshotAfter);
            json.WriteEndObject();
        }

        return [.. line.WrittenSpan, (byte)'\n'];
    }

    /// <exception cref="StateMachineException">The bytes are not records that this release knows.</exception>
    public static List<LogRecord> DecodeAll(ReadOnlyMemory<byte> lines)
    {
        List<LogRecord> records = [];
        var json = new Utf8JsonReader(lines.Span, new JsonReaderOptions { AllowMultipleValues = true, MaxDepth = StateJson.DepthMax });
        try
        {
            while (json.Read())
                records.Add(json.TokenType == JsonTokenType.StartObject ? Decode(ref json, lines) : throw new JsonException("No object."));
            return records;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or FormatException)
        {
            throw new StateMachineException($"The log has a record that this release of Lutra cannot read: {failure.Message}", failure);
        }
    }

    private static LogRecord Decode(ref Utf8JsonReader json, ReadOnlyMemory<byte> lines)
    {
        var record = default(LogRecord);
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            if (json.ValueTextEquals("time"u8) && json.Read())
                record = record with { Time = json.GetInt64() };
            else if (json.ValueTextEquals("command"u8) && json.Read())
                record = record with { Command = lines[SkipValue(ref json)] };
            else if (json.ValueTextEquals("enable"u8) && json.Read())
                record = record with { Enable = json.GetInt32() };
            else if (json.ValueTextEquals("snapshot_after"u8) && json.Read())
                record = record with { SnapshotAfter = json.GetInt64() };
            else
                throw new JsonException($"The field '{json.GetString()}' is unknown.");
        }

        return record is { Enable: < 0, Command.IsEmpty: true } ? new(Note: new((NoteKind)(-record.Enable), record.Time)) : record;
    }

    public static Range SkipValue(ref Utf8JsonReader json)
    {
        var start = (int)json.TokenStartIndex;
        json.Skip();
        return start..(int)json.BytesConsumed;
    }
}
