using System.Globalization;
using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Store;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Recording;
using Lutra.Simulation.Workloads.Quota;

namespace Lutra.Simulation.Workloads.Ranges;

/// <summary>
/// Uses everything that the store offers on its own keys: puts that set or keep value and lease, deletions of ranges, nested transactions
/// with every kind of compare, reads with limits, orders, filters and old revisions, and counts. Some are repeated with their idempotency
/// key. Nobody else writes these keys, so every response and refusal is known beforehand, down to the revision. After an unknown outcome it
/// abandons the keys and goes on with others.
/// </summary>
internal sealed class RangeClient(WorkloadContext context, int number, Action<string> violated)
    : SequentialClient(context, $"range client {number}")
{
    public const string Title = "ranges";

    private const long FirstLease = 1_000_000_000_000;
    private const long LeasesPerClient = 1_000_000;
    private const long TtlSeconds = 3600;
    private const int RepeatableMax = 20;

    private readonly List<(string Key, Operation Operation, string Answer)> repeatable = [];
    private KeyModel model = new();
    private int places;
    private long leases;
    private long lease;
    private int idempotencyKeys;

    /// <summary>Reads everything through each of <paramref name="nodes"/>.</summary>
    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => ThroughEach(nodes, (node, then) =>
        Check(node, new RangeOperation(Everything), () => Check(node, new RangeOperation(Everything, CountOnly: true), () => CheckLease(node, then))));

    protected override void SendNext(SimulatedNode node)
    {
        var draw = new RandomOperations(Random, Place, model, lease);
        switch (Random.Next(16))
        {
            case < 5:
                Do(node, draw.Put());
                break;
            case 5:
                Do(node, draw.Delete());
                break;
            case < 9:
                Do(node, draw.Transaction());
                break;
            case 9:
                ChangeLease(node);
                break;
            case 10:
                CheckLease(node, Continue);
                break;
            case 11 when repeatable.Count > 0:
                Repeat(node, repeatable[Random.Next(repeatable.Count)]);
                break;
            default:
                Check(node, draw.Read(), Continue);
                break;
        }
    }

    private byte[] Place => Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"ranges/{number:D2}/{places:D4}/"));

    private KeyRange Everything => KeyRange.Prefix(Place);

    private void Do(SimulatedNode node, Operation operation)
    {
        var key = Random.Next(4) == 0 ? string.Create(CultureInfo.InvariantCulture, $"ranges {number} {++idempotencyKeys}") : null;
        Write(node, new WriteCommand(operation), response =>
        {
            if (response.IsUnknown)
                UseNewKeys();
            else if (IsRight(node, response, ExpectedErrors.Of(model, operation), operation) && response.Result is { } answer)
                Did(node, operation, answer, key);
            Continue();
        }, idempotencyKey: key);
    }

    private void Did(SimulatedNode node, Operation operation, OperationResult answer, string? key)
    {
        if (model.Done(operation, answer) is { } wrong)
            violated($"P1: {wrong}: the response to range client {number}, {OperationText.Of(operation)}, through node {node.Label} (at {Now})");
        if (key is null)
            return;
        repeatable.Add((key, operation, ResultText.Of(answer)));
        if (repeatable.Count > RepeatableMax)
            repeatable.RemoveAt(0);
    }

    // A repeat returns the first response, whatever happened since. Another request with the same key is refused.
    private void Repeat(SimulatedNode node, (string Key, Operation Operation, string Answer) first)
    {
        var isSame = Random.Next(3) > 0;
        var operation = isSame ? first.Operation : new PutOperation(Everything.From, "another"u8.ToArray());
        Write(node, new WriteCommand(operation), response =>
        {
            IsRight(node, response, isSame ? null : LutraError.IdempotencyKeyReused, operation);
            if (isSame && response.Result is { } answer && ResultText.Of(answer) != first.Answer)
                violated($"I13: under idempotency key '{first.Key}' node {node.Label} answered {ResultText.Of(answer)}, and before {first.Answer} (at {Now})");
            Continue();
        }, idempotencyKey: first.Key);
    }

    private void Check(SimulatedNode node, RangeOperation range, Action then)
    {
        var isOfTheFuture = range.Revision == KeyModel.Future;
        var keys = isOfTheFuture ? model.Now : model.At(range.Revision);
        Read(node, range, response =>
        {
            if (IsRight(node, response, isOfTheFuture ? LutraError.FutureRevision : null, range)
                && response.Result is RangeResult answer && model.Read(keys, range, answer) is { } wrong)
                violated($"P1: {wrong}: the response to range client {number}, {OperationText.Of(range)}, through node {node.Label} (at {Now})");
            then();
        });
    }

    // After a read the node is up to date, so the lease it shows must be right.
    private void CheckLease(SimulatedNode node, Action then) => Read(node, new RangeOperation(Everything, CountOnly: true), response =>
    {
        if (response.IsDone && lease != 0 && node.Loop?.Replica is { } replica)
            Compare(replica.Keyspace, node);
        then();
    });

    private void Compare(KeyspaceStore keyspace, SimulatedNode node)
    {
        try
        {
            using var view = keyspace.Pin();
            var (hang, should) = (string.Join(", ", view.KeysOfLease(lease).Select(key => KeyModel.Text(key))), string.Join(", ", model.KeysOf(lease)));
            if (view.Lease(lease)?.TtlSeconds != TtlSeconds || hang != should)
                violated($"P1: lease {lease}, {view.Lease(lease)}, has the keys {hang} on node {node.Label}; expected {should} (at {Now})");
        }
        catch (IOException)
        {
            // A damaged disk: the node says so to readers.
        }
    }

    // The old lease ends with its keys, and a new one is granted. Granting an existing lease fails, and so does revoking one that has
    // ended.
    private void ChangeLease(SimulatedNode node)
    {
        var isOdd = Random.Next(4) == 0;
        if (lease == 0 == isOdd)
        {
            var ended = isOdd ? long.MaxValue : lease;
            Write(node, new RevokeLeaseCommand(ended), response => LeaseChanged(node, response, isOdd ? LutraError.LeaseNotFound : null, revision =>
            {
                model.Revoked(ended, revision);
                lease = 0;
            }));
            return;
        }

        var wanted = isOdd ? lease : FirstLease + (number * LeasesPerClient) + ++leases;
        Write(node, new GrantLeaseCommand(wanted, TtlSeconds), response => LeaseChanged(node, response, isOdd ? LutraError.LeaseExists : null, _ =>
        {
            lease = wanted;
            model.Granted(wanted);
        }));
    }

    private void LeaseChanged(SimulatedNode node, Response response, LutraError? refusal, Action<long> done)
    {
        if (response.IsUnknown)
            UseNewKeys();
        else if (IsRight(node, response, refusal) && response.Result is { } answer)
            done(answer.Revision.Value);
        Continue();
    }

    private void UseNewKeys()
    {
        places++;
        (model, lease) = (new KeyModel(), 0);
    }

    // Refusals are checked too: each must be the expected one, or be due to the state of the cluster.
    private bool IsRight(SimulatedNode node, Response response, LutraError? refusal, Operation? asked = null)
    {
        var isOfTheCluster = response.Error is LutraError.Unavailable or LutraError.Overloaded or LutraError.Stopped or LutraError.NoSpace
            or LutraError.OutcomeUnknown or LutraError.UserRequired || AlarmHistory.IsOfAlarm(response);
        var isCompacted = response.Error == LutraError.Compacted && asked is not null && IsCompacted(node, ExpectedErrors.OldestRead(model, asked));
        if (isOfTheCluster || isCompacted || response.Error == refusal)
            return true;
        var was = response.Error is { } error ? $"refused as {error} ({response.Message})" : "done";
        var due = refusal is { } must ? $"to be refused as {must}" : "to be done";
        var what = asked is null ? "a change of a lease" : OperationText.Of(asked);
        violated($"P1: the request of range client {number} was {was} by node {node.Label}, but was expected {due}: {what} (at {Now})");
        return false;
    }

    private static bool IsCompacted(SimulatedNode node, long revision) => revision < (node.ReadFloor() ?? long.MaxValue);
}
