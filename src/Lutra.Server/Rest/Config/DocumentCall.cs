using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using Lutra.Abstractions.Keys;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Node.Admission;
using Lutra.Protocol.Http;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Rest.Requests;
using Lutra.Settings.Documents;

namespace Lutra.Server.Rest.Config;

/// <summary>
/// Reads and sends documents within the node's memory limit. A document cannot be streamed, so its prefix is measured first. The memory
/// comes from the pool for requests, because reading the keys and responding reserve from the later pools.
/// </summary>
internal sealed class DocumentCall(RestCall call, QueryParameters query) : IDisposable
{
    // What a name in a document counts beyond its text.
    private const int NameBytes = 32;

    // A document is in memory as keys, as a tree of strings and as JSON. The pool multiplies this once more.
    private const int Copies = 3;

    private readonly string prefix = KeyFolder.Of(call.PrefixInPath("The prefix", query.Bytes("prefix", "prefix_base64")));
    private Reservation? memory;
    private SettingsDocument? document;
    private long bodyBytes;

    /// <summary>Write the response here, then call <see cref="SendAsync"/>.</summary>
    public RestOutput Output { get; } = new(call.Http.Response, MediaTypes.Json);

    public string Prefix => prefix;

    /// <summary>Set by <see cref="ReadBodyAsync"/>.</summary>
    public byte[] BodyHash { get; private set; } = [];

    public async Task<SettingsDocument> ReadBodyAsync()
    {
        if (!RequestBody.MayBeJson(call.Http.Request.ContentType))
            throw new RefusedException(Problem.MediaType(call.Http.Request.ContentType, MediaTypes.Json));
        var bytesMax = RequestBody.JsonSizeBytesMax(call.Api.Options);
        var body = await RequestBody.ReadAsync(call, bytesMax, static (bytes, _) => bytes.ToArray());

        // Each key repeats the names above it, so a short body may expand a lot. Turns limit how many do that at once.
        using var turn = await call.Client.TurnAsync(call.Aborted);
        BodyHash = SHA256.HashData(body);
        document = JsonSettings.Read(body);
        bodyBytes = document.SizeBytes + ((long)document.Settings.Count * (Encoding.UTF8.GetByteCount(prefix) + NameBytes));
        return bodyBytes <= bytesMax
            ? document
            : throw new RefusedException(
                Problem.TooLarge("As keys, the document", bodyBytes, bytesMax, "bytes", call.Api.Options.RequestSizeOption));
    }

    /// <param name="at">None: the current revision.</param>
    public async Task<StoredSettings> ReadStoredAsync(ReadOptions options = default, Revision at = default)
    {
        var size = new DocumentSize(call.Client.Accounts.Limits.WorkBytesMax / 2);
        var range = new RangeOperation(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)), StoredSettings.KeysMax + 1, at);
        using (var reader = await call.Node.RunAsync(range, options, default, call.Aborted))
        {
            await reader.ReadAllAsync(((DeferredKeys)reader.Result).Cursor, size, call.Aborted);
            (options, at) = (new ReadOptions(Consistency.Local), at.Value > 0 ? at : reader.Result.Revision);
        }

        await ReserveAsync(size.Bytes + bodyBytes);
        return await StoredSettings.ReadAsync(call.Node, prefix, options, at, call.Aborted, document);
    }

    public async Task SendAsync()
    {
        using var sending = await call.Client.ReserveResponseAsync(Output.Body.Length, call.Aborted);
        memory?.Dispose();
        memory = null;
        Output.EndResult();
        if (sending is not null)
            await Output.FlushAsync(sending, call.Aborted);
    }

    public void Dispose()
    {
        Output.Body.Clear();
        memory?.Dispose();
    }

    // A call that waits for a pool must hold nothing of it, so the parsed body, which is UTF-16, is charged meanwhile.
    private async Task ReserveAsync(long sizeBytes)
    {
        call.Body?.Release();
        memory?.Dispose();
        memory = null;
        var reserving = call.Client.ReserveRequestAsync(Copies * sizeBytes, call.Aborted);
        var waitingBytes = reserving.IsCompleted ? 0 : sizeof(char) * bodyBytes;
        call.Client.Charge(waitingBytes);
        try
        {
            memory = await reserving;
        }
        finally
        {
            call.Client.Release(waitingBytes);
        }
    }

    private sealed class DocumentSize(long bytesMax) : IKeySink
    {
        public long Bytes { get; private set; }

        public bool TryAdd(in FoundKey found)
        {
            // Half of this estimate is the size of plain text, and more for text that needs escapes.
            Bytes += (KeyJsonFormat.SizeBytes(found.Key, found.Value) / 2) + (NameBytes * found.Key.Count((byte)'/'));
            if (Bytes > bytesMax)
                throw new LutraException(LutraError.TooLarge, "The prefix holds too much for one document. Use a longer one, or /keys.");
            return true;
        }

        public void Discard() => Bytes = 0;
    }
}
