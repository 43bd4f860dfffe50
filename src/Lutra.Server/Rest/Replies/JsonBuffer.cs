using System.Buffers;
using System.Text.Json;
using Lutra.Protocol.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.ObjectPool;

namespace Lutra.Server.Rest.Replies;

/// <summary>Buffers a JSON body before the answer starts, so that its length is known and a failure can still change the status.</summary>
internal sealed class JsonBuffer
{
    private const int RetainedBytesMax = 64 * 1024;
    private readonly ArrayBufferWriter<byte> bytes = new(512);

    private JsonBuffer() => Writer = new Utf8JsonWriter(bytes, LutraJson.WriterOptions);

    public Utf8JsonWriter Writer { get; }

    public static ObjectPool<JsonBuffer> CreatePool() => new DefaultObjectPool<JsonBuffer>(new PoolPolicy());

    /// <summary>Writes the body to the response.</summary>
    public void Send(HttpResponse response, string contentType)
    {
        Writer.Flush();
        RestOutput.Send(response, contentType, bytes.WrittenSpan);
    }

    private sealed class PoolPolicy : IPooledObjectPolicy<JsonBuffer>
    {
        public JsonBuffer Create() => new();

        public bool Return(JsonBuffer buffer)
        {
            if (buffer.bytes.Capacity > RetainedBytesMax)
                return false;
            buffer.bytes.ResetWrittenCount();
            buffer.Writer.Reset();
            return true;
        }
    }
}
