using System.Globalization;
using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads.Quota;

/// <summary>
/// Writes until the store is full. Then it reads, deletes, revokes leases and compacts, which must still work, until there is room again.
/// At the end it deletes everything, so that the store cannot stay full.
/// </summary>
internal sealed class QuotaClient(WorkloadContext context, int number, QuotaState quota, Action<string> violated) : SequentialClient(context, $"quota client {number}")
{
    private const long FirstLease = 2_000_000_000_000;
    private const long LeasesPerClient = 1_000_000;
    private const long TtlSeconds = 3600;

    private static readonly TimeSpan patienceAtTheEnd = TimeSpan.FromSeconds(2);

    private readonly KeyOutcomes outcomes = new();
    private readonly List<int> leased = [];
    private long leases;
    private long lease;
    // Its revocation was requested and may still take effect.
    private bool mayEnd;
    private bool isFull;
    private int givenUp;
    private long compactAt;

    /// <summary>How often a write was refused because of the quota.</summary>
    public int TimesFull { get; private set; }

    /// <summary>How often a write succeeded after that.</summary>
    public int TimesRoomAgain { get; private set; }

    protected override bool CanStop => givenUp == 3;

    protected override TimeSpan ResponseTimeout => IsStopped ? patienceAtTheEnd : base.ResponseTimeout;

    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => ThroughEach(nodes, Check);

    protected override void SendNext(SimulatedNode node)
    {
        if (IsStopped)
            GiveUpAll(node);
        else if (isFull)
            ActWhereFull(node);
        else
            ActWhereThereIsRoom(node);
    }

    private void ActWhereThereIsRoom(SimulatedNode node)
    {
        switch (Random.Next(20))
        {
            case < 13:
                Put(node);
                break;
            case 13 when lease == 0:
                Grant(node);
                break;
            case 14:
                CheckAll(node);
                break;
            case 15:
                // Small enough that the store gets full.
                Delete(node, outcomes.First, Math.Min(outcomes.First + 1, outcomes.Next), _ => Continue());
                break;
            case 16:
                Compact(node, _ => Continue());
                break;
            case 17:
                EndLease(node, _ => Continue());
                break;
            default:
                Check(node, Continue);
                break;
        }
    }

    private void ActWhereFull(SimulatedNode node)
    {
        switch (Random.Next(10))
        {
            case < 3:
                Put(node);
                break;
            case 3 when lease == 0:
                Grant(node);
                break;
            case 4:
                CheckAll(node);
                break;
            case 5:
                EndLease(node, _ => Continue());
                break;
            case 6:
                Check(node, Continue);
                break;
            default:
                Delete(node, _ => Compact(node, _ => Continue()));
                break;
        }
    }

    // One step after another, each repeated until it is done.
    private void GiveUpAll(SimulatedNode node)
    {
        switch (givenUp)
        {
            case 0:
                Delete(node, 0, outcomes.Next, Step);
                break;
            case 1:
                EndLease(node, Step);
                break;
            default:
                Compact(node, Step);
                break;
        }

        void Step(bool isDone)
        {
            givenUp += isDone ? 1 : 0;
            Continue();
        }
    }

    private void Put(SimulatedNode node)
    {
        var key = outcomes.Start();
        var value = Filler.Incompressible(Random.Next(1, quota.ValueBytesMax + 1));
        var under = Random.Next(4) == 0 && !mayEnd ? lease : 0;
        Operation put = new PutOperation(KeyOf(key), value, under);
        if (Random.Next(4) == 0)
            put = new TransactionOperation([], [put], []);
        Do(node, new WriteCommand(put), SpaceNeed.Room, $"put of {value.Length} bytes", response =>
        {
            outcomes.Set(key, response.IsDone ? KeyOutcome.There : response.IsUnknown ? KeyOutcome.Unknown : KeyOutcome.Refused);
            if (response.IsUnknown)
                quota.MayBeThere(value.Length);
            if (under != 0)
                leased.Add(key);
            Continue();
        });
    }

    private void Grant(SimulatedNode node)
    {
        var wanted = FirstLease + (number * LeasesPerClient) + ++leases;
        Do(node, new GrantLeaseCommand(wanted, TtlSeconds), SpaceNeed.Room, "new lease", response =>
        {
            lease = response.IsDone ? wanted : 0;
            Continue();
        });
    }

    private void EndLease(SimulatedNode node, Action<bool> then)
    {
        if (lease == 0)
        {
            then(true);
            return;
        }

        Do(node, new RevokeLeaseCommand(lease), SpaceNeed.Change, "end of a lease", response =>
        {
            // If it does not exist, an earlier attempt has ended it.
            var isOver = response.IsDone || response.Error == LutraError.LeaseNotFound;
            if (isOver || response.IsUnknown)
            {
                mayEnd = !isOver;
                foreach (var key in leased)
                    outcomes.Deleted(key, key + 1, isOver);
            }

            if (isOver)
            {
                leased.Clear();
                lease = 0;
            }

            compactAt = Math.Max(compactAt, response.Result?.Revision.Value ?? 0);
            then(isOver);
        });
    }

    // Some of the oldest, or all of them.
    private void Delete(SimulatedNode node, Action<bool> then) =>
        Delete(node, outcomes.First, Random.Next(2) == 0 ? outcomes.Next : outcomes.First + Random.Next(outcomes.Next - outcomes.First + 1), then);

    private void Delete(SimulatedNode node, int from, int to, Action<bool> then)
    {
        // If it has none, a key that nobody writes.
        Operation delete = new DeleteOperation(from == to ? KeyRange.Single(KeyOf(-1)) : new KeyRange(KeyOf(from), KeyOf(to)));
        if (Random.Next(3) == 0)
            delete = new TransactionOperation([], [delete], []);
        Do(node, new WriteCommand(delete), SpaceNeed.Change, "deletion", response =>
        {
            if (response.IsDone || response.IsUnknown)
                outcomes.Deleted(from, to, response.IsDone);
            compactAt = Math.Max(compactAt, response.Result?.Revision.Value ?? 0);
            then(response.IsDone);
        });
    }

    private void Compact(SimulatedNode node, Action<bool> then) => Do(
        node, new CompactCommand(new Revision(compactAt)), SpaceNeed.Change, "compaction", response => then(response.IsDone || response.Error == LutraError.Compacted));

    private void Check(SimulatedNode node, Action then) => Request(node, KeyRange.Prefix(Encoding.UTF8.GetBytes(Prefix)), found =>
    {
        var there = found.KeyValues.Select(pair => int.Parse(Encoding.UTF8.GetString(pair.Key.Span[Prefix.Length..]), CultureInfo.InvariantCulture)).ToHashSet();
        if (outcomes.Check(there) is { } wrong)
            violated($"{wrong} (quota client {number} read on node {node.Label} at {Now})");
    }, then);

    private void CheckAll(SimulatedNode node) => Request(
        node, QuotaWorkload.AllKeys, found => quota.CheckBytesThere(found.KeyValues.Sum(pair => (long)pair.Value.Length), $"read on node {node.Label} at {Now}"), Continue);

    private void Request(SimulatedNode node, KeyRange range, Action<RangeResult> found, Action then)
    {
        var asked = Now;
        Read(node, new RangeOperation(range), response =>
        {
            quota.Verify(response, SpaceNeed.Nothing, asked, $"a read on node {node.Label} at {asked}");
            if (response.Result is RangeResult result)
                found(result);
            then();
        });
    }

    private void Do(SimulatedNode node, Command command, SpaceNeed needs, string what, Action<Response> then)
    {
        var asked = Now;
        Write(node, command, response =>
        {
            quota.Verify(response, needs, asked, $"a {what} of quota client {number} through node {node.Label} at {asked}");
            if (QuotaState.IsOfQuota(response))
            {
                TimesFull += isFull ? 0 : 1;
                isFull = true;
            }
            else if (response.IsDone && needs == SpaceNeed.Room)
            {
                TimesRoomAgain += isFull ? 1 : 0;
                isFull = false;
            }

            then(response);
        });
    }

    private string Prefix => string.Create(CultureInfo.InvariantCulture, $"quota/{number:D2}/");

    private byte[] KeyOf(int key) => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Prefix}{key:D6}"));
}
