using System.Buffers;
using System.IO.Pipelines;
using System.Text;

namespace Lutra.Client.Rest;

/// <summary>Reads Server-Sent Events (WHATWG HTML, section 9.2) with one data line per message, as Lutra sends them.</summary>
/// <param name="received">Called for each part of an unfinished line.</param>
internal sealed class EventReader(PipeReader pipe, int lineBytesMax, Action received)
{
    /// <summary>
    /// The next message; null at the end of the stream. Throws <see cref="IOException"/> if the connection breaks or a line is too long.
    /// </summary>
    public async ValueTask<(string? Name, byte[] Data)?> ReadAsync(CancellationToken cancellationToken)
    {
        string? name = null;
        byte[]? data = null;
        while (await ReadLineAsync(cancellationToken).ConfigureAwait(false) is { } line)
        {
            if (line.Length == 0 && data is not null)
                return (name, data);
            if (Value(line, "data"u8) is { } value)
                data = value;
            else if (Value(line, "event"u8) is { } given)
                name = Encoding.UTF8.GetString(given);
        }

        return null;
    }

    private static byte[]? Value(byte[] line, ReadOnlySpan<byte> field)
    {
        if (line.Length <= field.Length || !line.AsSpan().StartsWith(field) || line[field.Length] != (byte)':')
            return null;
        var start = field.Length + 1;
        return line[(line.Length > start && line[start] == (byte)' ' ? start + 1 : start)..];
    }

    // The parts of a line do not stay in the pipe, where each read would walk through all of them.
    private async ValueTask<byte[]?> ReadLineAsync(CancellationToken cancellationToken)
    {
        for (var line = new ArrayBufferWriter<byte>(); ;)
        {
            var read = await pipe.ReadAsync(cancellationToken).ConfigureAwait(false);
            var end = read.Buffer.PositionOf((byte)'\n');
            foreach (var part in read.Buffer.Slice(0, end ?? read.Buffer.End))
                line.Write(part.Span);
            pipe.AdvanceTo(end is null ? read.Buffer.End : read.Buffer.GetPosition(1, end.Value));
            if (end is not null)
                return (line.WrittenSpan is [.. var text, (byte)'\r'] ? text : line.WrittenSpan).ToArray();
            if (read.IsCompleted)
                return null;
            if (line.WrittenCount > lineBytesMax)
                throw new IOException($"a message has more than {lineBytesMax} bytes");
            received();
        }
    }
}
