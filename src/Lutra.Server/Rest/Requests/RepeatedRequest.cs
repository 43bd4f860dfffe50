using System.Security.Cryptography;
using System.Text;
using Lutra.Abstractions.Operations;
using Lutra.Node.Api;

namespace Lutra.Server.Rest.Requests;

/// <summary>
/// What all attempts of a request agree on, at any node, when the request is more than the one write that the store could recognize by its
/// idempotency key. Nodes of different releases must derive the same values.
/// </summary>
internal sealed class RepeatedRequest(CallerNode node, string key, string subject)
{
    /// <summary>The id for a lease that the request grants.</summary>
    public long Lease => ExpiringPut.LeaseOf(new(key), Encoding.UTF8.GetBytes($"{node.Caller.Name}\0{subject}"));

    /// <summary>The idempotency key for one of the request's writes.</summary>
    public WriteOptions Step(string name) =>
        new(Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes($"{key}\0{subject}\0{name}"))));

    /// <summary>Returns the finding of the first attempt that has called this.</summary>
    public async ValueTask<bool> FirstFindingAsync(bool finding, CancellationToken cancellationToken)
    {
        // Two transactions without an effect stand for true and false. The store remembers the first, and refuses the other.
        var empty = new TransactionOperation([], [], []);
        try
        {
            await node.TransactAsync(finding ? empty : new([], [empty], []), Step("finding"), cancellationToken);
            return finding;
        }
        catch (LutraException other) when (other.Error == LutraError.IdempotencyKeyReused)
        {
            return !finding;
        }
    }
}
