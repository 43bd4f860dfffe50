using System.Text;
using System.Text.Json;
using Lutra.Abstractions.Text;

namespace Lutra.Settings.Copies;

/// <summary>A part of the input cannot be imported.</summary>
internal sealed class ImportException(long line, string reason) : Exception(reason)
{
    public long Line => line;
}

/// <summary>
/// Finds keys and values in JSON: objects with "key" and "value" one after the other or in an array, the output of <c>etcdctl get -w
/// json</c> and <c>consul kv export</c>, and responses of Lutra's REST API.
/// Reads piece by piece, so a file may be larger than memory.
/// </summary>
/// <param name="input">UTF-8 without a byte order mark.</param>
/// <param name="line">The number of the first line.</param>
internal sealed class ImportReader(Stream input, long line = 1)
{
    public static readonly JsonReaderOptions Options = new() { AllowMultipleValues = true, AllowTrailingCommas = true };

    private const int BufferBytes = 64 * 1024;

    /// <summary>A longer string cannot be part of a request, even if each byte is escaped.</summary>
    private const int TokenBytesMax = 128 * 1024 * 1024;

    // The objects and lists around the current position. Lists are null.
    private readonly Stack<ImportEntry?> open = new();
    private byte[] buffer = new byte[BufferBytes];
    private int start;
    private int end;
    private bool hasEnded;
    private long line = line;
    private long firstLine;
    private int skippedDepth = -1;
    private (string Name, long Line)? format;
    private JsonReaderState state = new(Options);

    // Where the last response begins, if it was cut off at a limit. Earlier ones may be pages that it continues.
    private long? partialLine;

    // etcd omits empty values, so a file without any value has two readings: its values are empty, or it was written with --keys-only.
    private bool hasKeys;
    private bool hasValues;

    // While no entry has ruled out that the file is Consul's, it has two readings, unless all values are empty.
    private bool mayBeConsul = true;
    private long? ambiguousLine;

    /// <summary>The input has a list, in whose middle reading cannot start.</summary>
    public bool HasList { get; private set; }

    /// <summary>Skips lines that were imported before, if every line is an object of its own.</summary>
    public async Task SkipToAsync(long first, CancellationToken cancellationToken)
    {
        while (line < first)
        {
            var at = buffer.AsSpan(start, end - start).IndexOf((byte)'\n');
            if (at < 0 && hasEnded)
                return;
            start = at < 0 ? end : start + at + 1;
            if (at < 0)
                await FillAsync(cancellationToken);
            else
                line++;
        }
    }

    /// <summary>Returns the next key and value, or null at the end.</summary>
    /// <exception cref="ImportException">The input is invalid.</exception>
    public async ValueTask<ImportLine?> ReadAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            if (Parse() is { } found)
                return found;
            if (hasEnded)
                break;
            await FillAsync(cancellationToken);
        }

        if (partialLine is { } partial)
            throw new ImportException(partial, "it is a partial result (\"more\":true), so keys are missing. Export it without a limit");
        if (mayBeConsul && ambiguousLine is { } ambiguous)
        {
            throw new ImportException(
                ambiguous,
                "its value could be text, or base64 as Consul writes it. For text, import the output of jq -c '.[] | {key, value}'; "
                + "for base64, that of jq -c '.[] | {key, value_base64: .value}'. Omit '.[] |' unless the file is an array");
        }

        if (hasKeys && !hasValues)
        {
            throw new ImportException(
                firstLine,
                "no key has a value, so it may be a listing of keys only. Export them with their values. "
                + "If those are all empty, import the output of jq '.kvs[].value = \"\"'");
        }

        return null;
    }

    private ImportLine? Parse()
    {
        firstLine = firstLine == 0 ? line : firstLine;
        if (hasEnded && open.Count == 0 && buffer.AsSpan(start, end - start).IndexOfAnyExcept(" \t\r\n"u8) < 0)
            return null;
        var reader = new Utf8JsonReader(buffer.AsSpan(start, end - start), hasEnded, state);
        var counted = 0;
        ImportLine? found = null;
        try
        {
            while (found is null && reader.Read())
            {
                var at = (int)reader.TokenStartIndex;
                line += buffer.AsSpan(start + counted, at - counted).Count((byte)'\n');
                counted = at;
                found = Take(ref reader);
            }
        }
        catch (FormatException fault)
        {
            throw new ImportException(open.TryPeek(out var entry) && entry is not null ? entry.Line : line, fault.Message);
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException)
        {
            // An unfinished object is only noticed in a later line.
            throw new ImportException(open.LastOrDefault()?.Line ?? firstLine + ((fault as JsonException)?.LineNumber ?? line - firstLine), "it is not valid JSON");
        }

        var consumed = (int)reader.BytesConsumed;
        line += buffer.AsSpan(start + counted, consumed - counted).Count((byte)'\n');
        start += consumed;
        state = reader.CurrentState;
        return found;
    }

    private ImportLine? Take(ref Utf8JsonReader reader)
    {
        var token = reader.TokenType;
        if (skippedDepth >= 0)
        {
            if (token is JsonTokenType.EndObject or JsonTokenType.EndArray && reader.CurrentDepth == skippedDepth)
                skippedDepth = -1;
            return null;
        }

        var entry = open.TryPeek(out var current) ? current : null;
        switch (token)
        {
            case JsonTokenType.PropertyName:
                entry!.Property = reader.GetString()!;
                return null;
            case JsonTokenType.StartArray when entry is null or { Property: "kvs" or "keys" }:
                entry?.IsList = true;
                HasList = true;
                open.Push(null);
                return null;
            case JsonTokenType.StartObject when entry is null:
                open.Push(new ImportEntry(line, isEtcd: open.Skip(1).FirstOrDefault() is { Property: "kvs" }));
                return null;
            case JsonTokenType.EndArray:
                open.Pop();
                return null;
            case JsonTokenType.EndObject:
                if (entry is { IsList: true, HasKey: true })
                    throw new FormatException("it has both a key and a list of keys");
                var found = entry!.IsList ? null : ToLine(entry);
                if (entry.IsList)
                    partialLine = entry.HasMore ? entry.Line : null;
                (hasKeys, hasValues) = (hasKeys || found is not null, hasValues || entry.HasValue);
                open.Pop();
                return found;
        }

        if (entry is null)
            throw new FormatException("it is not a JSON object");
        entry.Add(ref reader);
        if (token is JsonTokenType.StartObject or JsonTokenType.StartArray)
            skippedDepth = reader.CurrentDepth;
        return null;
    }

    // An edited entry can look like one of another format, and its value would be stored in the wrong encoding.
    private ImportLine ToLine(ImportEntry entry)
    {
        if (entry.InferredFormat is { } name && (format ??= (name, entry.Line)) is var first && name != first.Name)
            throw new FormatException($"it is {name}, but line {first.Line} is {first.Name}; a file must have one format");
        var found = entry.ToLine();
        mayBeConsul = mayBeConsul && entry.MayBeConsul(isInArray: open.Count == 2);
        ambiguousLine ??= found.Put.Value.IsEmpty ? null : entry.Line;
        return found;
    }

    private async Task FillAsync(CancellationToken cancellationToken)
    {
        buffer.AsSpan(start, end - start).CopyTo(buffer);
        (start, end) = (0, end - start);
        if (end == buffer.Length)
        {
            if (buffer.Length >= TokenBytesMax)
                throw new ImportException(line, $"it contains a string of more than {TokenBytesMax} bytes");
            Array.Resize(ref buffer, 2 * buffer.Length);
        }

        try
        {
            var read = await input.ReadAsync(buffer.AsMemory(end), cancellationToken);
            end += read;
            hasEnded = read == 0;
        }
        catch (DecoderFallbackException)
        {
            throw new ImportException(line, TextInput.NotUtf16);
        }
        catch (InvalidDataException)
        {
            throw new ImportException(line, "the compressed data is corrupt");
        }
    }
}
