using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;

namespace Lutra.Keyspace.Tests.Model;

/// <summary>A simple model of the commands, written independently of the product. Every revision is a complete map.</summary>
internal sealed class ModelKeyspace
{
    private readonly List<SortedDictionary<string, ModelKey>> revisions = [Empty(), Empty()];
    private readonly SortedDictionary<long, GrantedLease> leases = [];
    private readonly Dictionary<long, bool> isBound = [];
    private readonly List<ModelKept> keptByKey = [];
    private long timeMillis;

    public long Revision => revisions.Count - 1;

    public long Floor { get; private set; } = -1;

    public IReadOnlyDictionary<long, GrantedLease> Leases => leases;

    public long TimeMillis => timeMillis;

    /// <summary>The keys at a revision.</summary>
    public IReadOnlyDictionary<string, ModelKey> At(long revision) => revisions[(int)revision];

    /// <summary>The response as text.</summary>
    public string Apply(CommandEnvelope envelope, Command command)
    {
        timeMillis = Math.Max(timeMillis, envelope.TimeMillis);
        if (CommandRules.Check(envelope, command, KeyspaceLimits.OperationsMax) is { } invalid)
            return ResultText.Of(invalid);
        if (envelope.IdempotencyKey is { } key)
            return WithKey(key, command);
        return Execute(command);
    }

    public string Read(RangeOperation range)
    {
        if (range.Revision.Value > Revision)
            return ResultText.Of(LutraError.FutureRevision);
        if (range.Revision.Value > 0 && range.Revision.Value < Floor)
            return ResultText.Of(LutraError.Compacted);
        return ResultText.Of(ModelRange.Read(range, At(range.Revision.Value == 0 ? Revision : range.Revision.Value), Revision));
    }

    private string WithKey(string key, Command command)
    {
        var latest = keptByKey.Skip(Math.Max(0, keptByKey.Count - 100_000)).LastOrDefault(kept => kept.Key == key);
        if (latest is not null && timeMillis - latest.TimeMillis < 24 * 3600 * 1000)
            return latest.Request == RequestText.Of(command) ? latest.Answer : ResultText.Of(LutraError.IdempotencyKeyReused);
        var answer = Execute(command);
        keptByKey.Add(new ModelKept(key, RequestText.Of(command), answer, timeMillis));
        return answer;
    }

    private string Execute(Command command)
    {
        switch (command)
        {
            case WriteCommand write:
                return Write(write.Operation);
            case CompactCommand { Revision.Value: var floor }:
                if (floor > Revision)
                    return ResultText.Of(LutraError.FutureRevision);
                if (floor <= Floor)
                    return ResultText.Of(LutraError.Compacted);
                Floor = floor;
                return ResultText.Of(new CompactResult(new Revision(Revision)));
            case SetFeatureLevelCommand:
                return ResultText.Done;
            case GrantLeaseCommand grant:
                if (!leases.TryAdd(grant.Lease, new GrantedLease(grant.Lease, grant.TtlSeconds, 0)))
                    return ResultText.Of(LutraError.LeaseExists);
                isBound[grant.Lease] = grant.IsBound;
                return ResultText.Of(new GrantLeaseResult(new Revision(Revision), grant.Lease, grant.TtlSeconds));
            case RevokeLeaseCommand revoke:
                return Revoke(revoke);
            case CheckpointLeasesCommand checkpoint:
                if (checkpoint.Term != 1)
                    return ResultText.Of(LutraError.InvalidArgument);
                foreach (var (lease, seconds) in checkpoint.Leases.Where(one => leases.ContainsKey(one.Lease)))
                    leases[lease] = leases[lease] with { RemainingSeconds = Math.Min(seconds, leases[lease].TtlSeconds) };
                return ResultText.Of(new CheckpointLeasesResult(new Revision(Revision)));
            default:
                throw new InvalidOperationException();
        }
    }

    private string Revoke(RevokeLeaseCommand revoke)
    {
        if (revoke.Term is not (null or 1))
            return ResultText.Of(LutraError.InvalidArgument);
        if (!leases.Remove(revoke.Lease))
            return ResultText.Of(LutraError.LeaseNotFound);
        var before = At(Revision);
        var left = before.Where(pair => pair.Value.Lease != revoke.Lease).ToDictionary(pair => pair.Key, pair => pair.Value);
        if (left.Count < before.Count)
            revisions.Add(new(left, StringComparer.Ordinal));
        return ResultText.Of(new RevokeLeaseResult(new Revision(Revision)));
    }

    private string Write(Operation operation)
    {
        var before = At(Revision);
        if (ModelCheck.Refuses(operation, before, leases.Keys, Revision, Floor) is { } error)
            return ResultText.Of(error);
        var run = new ModelRun(before, Revision, revision => At(revision));
        var result = run.Run(operation);
        if (run.HasChanged)
            revisions.Add(run.After);
        foreach (var emptied in before.Values.Select(key => key.Lease).Except(run.After.Values.Select(key => key.Lease)).Where(isBound.GetValueOrDefault))
            leases.Remove(emptied);
        return ResultText.Of(result);
    }

    private static SortedDictionary<string, ModelKey> Empty() => new(StringComparer.Ordinal);
}

internal sealed record ModelKey(string Value, long Create, long Mod, long Version, long Lease);

internal sealed record ModelKept(string Key, string Request, string Answer, long TimeMillis);
