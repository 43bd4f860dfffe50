using Google.Protobuf;
using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Protocol.Etcd;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Store;

/// <summary>One list of a kind, in pages at one revision.</summary>
/// <param name="found">Receives each key once: a page that fails is continued after its last key.</param>
internal sealed class Lister(StoreClient client, ObjectKind kind, long revision, int pageSize, bool keysOnly, Action<StoredKey> found)
{
    private byte[] last = [];
    private int keysOfPage;

    public bool HasMore { get; private set; } = true;

    /// <summary>What was wrong with the order or the count of the keys, or null.</summary>
    public string? Fault { get; private set; }

    public async Task NextPageAsync(CancellationToken cancellationToken)
    {
        var reply = await client.RepeatAsync(
            (channel, ending) =>
            {
                keysOfPage = 0;
                var from = last.Length == 0 ? kind.Start : ByteString.CopyFrom([.. last, 0]);
                var request = new RangeRequest { Key = from, RangeEnd = kind.End, Limit = pageSize, Revision = revision, KeysOnly = keysOnly };
                return channel.CallAsync<RangeResponse>(StoreClient.RangeMethod, request, (body, reading) => RangeReader.ReadAsync(body, Take, reading), ending);
            },
            isLong: true,
            cancellationToken);
        HasMore = reply.More && keysOfPage > 0;
        if (keysOfPage != Math.Min(reply.Count, pageSize) || reply.More != reply.Count > keysOfPage)
            Fault ??= $"a page has {keysOfPage} keys and says that {(reply.More ? "more" : "none")} follow, but its count is {reply.Count}";
    }

    private void Take(StoredKey key)
    {
        keysOfPage++;
        if (key.Key.Span.SequenceCompareTo(last) <= 0)
        {
            Fault ??= $"{key.Name} is out of order";
            return;
        }

        Array.Resize(ref last, key.Key.Length);
        key.Key.CopyTo(last);
        found(key);
    }
}
