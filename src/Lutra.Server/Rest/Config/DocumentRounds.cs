using System.Text;
using Lutra.Settings.Documents;

namespace Lutra.Server.Rest.Config;

/// <summary>Makes the write of a document safe to repeat. Each round reads the prefix, and writes unless it has changed since.</summary>
/// <remarks>
/// The write depends on what was read, so the store would not recognize a repeat. A round therefore begins with a transaction that changes
/// nothing, and whose revision the store remembers. Every attempt reads at that revision, sends the same write, and gets the same result.
/// </remarks>
internal sealed class DocumentRounds(RestCall call, DocumentCall documents, bool prunes)
{
    private readonly Revision arrivedAt = call.Node.Revision;

    // The revision of the current round; none before the first. A round fails only by a later write, so it grows with each.
    private Revision readAt;

    /// <summary>The idempotency key for the write of the current round.</summary>
    public WriteOptions Write => Step("write");

    /// <summary>Whether an earlier attempt has begun the current round.</summary>
    public bool IsReplay => readAt < arrivedAt;

    /// <summary>Begins the next round.</summary>
    public async Task<StoredSettings> ReadAsync()
    {
        var options = readAt == Revision.None ? call.WriteOptions() : Step("next");
        readAt = (await call.Node.TransactAsync(new([Fingerprint()], [], []), options, call.Aborted)).Revision;
        try
        {
            return await documents.ReadStoredAsync(at: readAt);
        }
        catch (LutraException compacted) when (compacted.Error == LutraError.Compacted)
        {
            throw new LutraException(
                LutraError.OutcomeUnknown,
                "The history since the first attempt with this idempotency key was compacted. Read the document to see if it was written.",
                compacted);
        }
    }

    private WriteOptions Step(string name) => call.Repeatable("document")!.Step($"{name} {readAt.Value:x}");

    // Its result does not matter. It makes the store refuse the same idempotency key with another request.
    private Compare Fingerprint()
    {
        var headers = call.Http.Request.Headers;
        byte[] request = [.. documents.BodyHash, .. Encoding.UTF8.GetBytes($"{prunes}\n{headers.IfMatch}\n{headers.IfNoneMatch}")];
        var prefix = KeyRange.Single(Encoding.UTF8.GetBytes(documents.Prefix));
        return new Compare(prefix, CompareTarget.Value, CompareResult.Equal, Value: request);
    }
}
