using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Node.Model;
using Lutra.Node.Model.Reports;
using Lutra.Node.Replica.Loop;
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
    private readonly int segmentEntryBytesMax = options.Tuning.LogOf(options, DiskRoom.Unknown).EntryBytesMax;
    private long lastNumber;

    public RequestCounts Counts => measures.Read(admission.Requests, admission.Bytes);

    /// <exception cref="LutraException">The command breaks a rule, or too much is under way. Nothing was done.</exception>
    public AdmittedWrite Admit(Command command, string? idempotencyKey, in Caller caller)
    {
        // Only an empty cluster can begin to follow. Once it has, the applier refuses writes.
        if (options.Follower is { } follower && CommandTraits.Of(command).IsRefusedOnStandby
            && loop.Replica?.Keyspace is null or { Revision.Value: 1, Following: null })
        {
            Refusal.ThrowIf(FollowState.RefusalOfWrites(follower.Source));
        }

        var keyspace = loop.Replica?.Keyspace;
        var gate = new FeatureGate(keyspace?.FeatureLevel);
        command = gate.Admit(command);
        var loggedCaller = gate.AllowsCallers ? keyspace?.Auth.WithBoundGroups(caller) ?? caller : Caller.Nobody;
        var number = (ulong)Interlocked.Increment(ref lastNumber);
        var envelope = new CommandEnvelope(new ProposalId(origin, number), clock.WallMillis, idempotencyKey, loggedCaller);
        Refusal.ThrowIf(CommandRules.Check(envelope, command, options.OperationsMax));
        var encoded = CommandCodec.Encode(envelope, command, gate.Level ?? 0, out var uncompressedBytes);
        Refusal.ThrowIf(CommandRules.CheckSize(uncompressedBytes, commandBytesMax));
        gate.CheckSize(command, options.OperationsMax, uncompressedBytes, fitsSegment: encoded.Length <= segmentEntryBytesMax);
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
}
