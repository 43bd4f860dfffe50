using Lutra.Keyspace;
using Lutra.Keyspace.Alarms;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Following;
using Lutra.Node.Loop;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Node.Admission;

/// <summary>A command that was checked and encoded, and that counts as under way until <see cref="WriteAdmission.Leave"/>.</summary>
internal readonly record struct AdmittedWrite(ulong Number, byte[] Command);

/// <summary>
/// Checks, numbers and encodes the writes of this process, and limits how many are under way. The simulator's clients use it as well.
/// Thread-safe.
/// </summary>
internal sealed class WriteAdmission(NodeLoop loop, NodeClock clock, LutraNodeOptions options, ulong origin)
{
    private readonly RequestLimit admission = new(options.RequestsMax, options.RequestBytesMax);
    private readonly RequestMetrics measures = loop.Metrics.Writes;
    private readonly int commandBytesMax =
        KeyspaceLimits.CommandBytesMax + Math.Max(0, options.RequestSizeBytesMax - LutraLimits.RequestSizeBytesMax);
    private readonly int segmentEntryBytesMax = options.Tuning.LogOf(options).EntryBytesMax;
    private long lastNumber;

    public RequestCounts Counts => measures.Read(admission.Requests, admission.Bytes);

    /// <exception cref="LutraException">The command breaks a rule, or too much is under way. Nothing was done.</exception>
    public AdmittedWrite Admit(Command command, string? idempotencyKey, in Caller caller)
    {
        // Only an empty cluster can begin to follow. Once it has, the applier refuses writes.
        if (options.Follower is { } follower && FollowApplier.ChangesCopy(command)
            && loop.Replica?.Keyspace is null or { Revision.Value: 1, Following: null })
        {
            Refusal.ThrowIf(FollowState.RefusalOfWrites(follower.Source));
        }

        // Older members cannot decode a bound lease. An ordinary one only lasts longer.
        if (command is GrantLeaseCommand { IsBound: true } grant && loop.Replica is not { Keyspace.FeatureLevel: >= KeyspaceLimits.BoundLeasesFeatureLevel })
            command = grant with { IsBound = false };
        var number = (ulong)Interlocked.Increment(ref lastNumber);
        var envelope = new CommandEnvelope(new ProposalId(origin, number), clock.WallMillis, idempotencyKey, EncodableCaller(caller, command));
        if (CommandRules.Check(envelope, command, options.OperationsMax) is { } refused)
            throw new LutraException(refused.Error, refused.Message);
        var encoded = CommandCodec.Encode(envelope, command, loop.Replica?.Keyspace.FeatureLevel ?? 0, out var uncompressedBytes);
        if (CommandRules.CheckSize(uncompressedBytes, commandBytesMax) is { } tooLarge)
            throw new LutraException(tooLarge.Error, tooLarge.Message);
        if (loop.Replica is not { Keyspace.FeatureLevel: >= KeyspaceLimits.LargeRequestsFeatureLevel })
            CheckForOlderMembers(command, encoded.Length, uncompressedBytes);
        if (loop.Replica is { Storage.CanBeRepaired: false } alone)
            RequireIntact(alone.Tables, alone.Keyspace, command, envelope);
        measures.Made.Add();
        if (admission.TryEnter(encoded.Length))
            return new AdmittedWrite(number, encoded);
        measures.Failed(LutraError.Overloaded);
        throw new LutraException(
            LutraError.Overloaded,
            $"This node is overloaded: {admission.Requests} requests are in progress, and the limit is {admission.RequestsMax} requests or {admission.BytesMax} bytes. Nothing was changed.");
    }

    /// <summary>Called once for each admitted write, when it has ended.</summary>
    public void Leave(int commandBytes) => admission.Leave(commandBytes);

    private static void RequireIntact(TableStore tables, KeyspaceStore keyspace, Command command, in CommandEnvelope envelope)
    {
        try
        {
            // A write that will be denied must neither cost a scan nor learn of the damage.
            if (command is WriteCommand write && (tables.Damage is not null || ScanEstimate.IsNeeded(write.Operation, readsResult: false))
                && keyspace.CheckRead(envelope.Caller, write.Operation) is not null)
                return;
            using var view = tables.Pin();
            WriteProbe.Read(view, command, envelope.IdempotencyKey, isDamageKnown: tables.Damage is not null, envelope.Caller.Name);
        }
        catch (DamagedFileException damage)
        {
            tables.ReportDamage(damage);
            throw new LutraException(
                LutraError.Corrupt, $"The write needs data that is corrupt. Nothing was changed. ({damage.Message})", damage);
        }
        catch (DiskException fault)
        {
            throw new LutraException(LutraError.Unavailable, $"{fault.Message}. Nothing was changed.", fault);
        }
        catch (ObjectDisposedException closed)
        {
            throw new LutraException(LutraError.Stopped, "The node has stopped. Nothing was changed.", closed);
        }
    }

    // Older members have only the default limits, and do not extend a segment for an entry.
    private void CheckForOlderMembers(Command command, int encodedBytes, int uncompressedBytes)
    {
        var isLong = options.OperationsMax > KeyspaceLimits.OperationsMax
            && command is WriteCommand write && OperationRules.Check(write.Operation) is not null;
        if (isLong || uncompressedBytes > KeyspaceLimits.CommandBytesMax || encodedBytes > segmentEntryBytesMax)
        {
            throw new LutraException(
                LutraError.TooLarge,
                "A request of this size needs release 0.4.0 or later on all members, and not all have confirmed that yet.");
        }
    }

    // Older nodes cannot decode callers and alarms, so these wait until the cluster has agreed on a feature level that has them.
    private Caller EncodableCaller(in Caller caller, Command command)
    {
        if (command is FollowCommand && loop.Replica is not { Keyspace.FeatureLevel: >= KeyspaceLimits.FollowingFeatureLevel })
        {
            throw new LutraException(
                LutraError.Unavailable, "Following needs release 0.4.0 or later on all members, and not all have confirmed that.");
        }
        if (command is ReplaceAccountsCommand && loop.Replica is not { Keyspace.FeatureLevel: >= KeyspaceLimits.IssuersFeatureLevel })
        {
            throw new LutraException(
                LutraError.Unavailable, "Applying accounts needs release 0.5.0 or later on all members, and not all have confirmed that.");
        }
        if (command is AlarmCommand && loop.Replica is { Keyspace.FeatureLevel: < KeyspaceLimits.AlarmFeatureLevel })
            throw new LutraException(LutraError.Unavailable, "Not all members have confirmed support for alarms yet. Nothing was changed; try again.");
        if (loop.Replica is not { Keyspace.FeatureLevel: < KeyspaceLimits.AuthFeatureLevel })
            return loop.Replica?.Keyspace.Auth.WithBoundGroups(caller) ?? caller;
        return command is AuthCommand
            ? throw new LutraException(LutraError.Unavailable, "Not all members have confirmed support for authentication yet. Nothing was changed; try again.")
            : Caller.Nobody;
    }
}
