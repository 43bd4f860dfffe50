using System.Text;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Commands;

/// <summary>
/// Checks of commands that need no state. A node checks before it proposes, and again when it applies, because log entries may come from
/// anywhere. Deterministic.
/// </summary>
internal static class CommandRules
{
    /// <summary>Null if the command is valid under another limit for transactions.</summary>
    internal static Refusal? Check(in CommandEnvelope envelope, Command command, int operationsMax) =>
        CheckEnvelope(envelope, command) ?? Check(command, operationsMax);

    internal static Refusal? CheckSize(int payloadBytes, int bytesMax) => payloadBytes <= bytesMax
        ? null
        : new Refusal(LutraError.TooLarge, $"The request is too large: {payloadBytes} bytes, and the limit is {bytesMax}.");

    private static Refusal? Check(Command command, int operationsMax) => command switch
    {
        WriteCommand write => OperationRules.Check(write.Operation, operationsMax),
        SetFeatureLevelCommand { Level: 0 } => Invalid("The feature level must be at least 1."),
        SetFeatureLevelCommand { WithDefaultLimits: true, Level: < KeyspaceLimits.HistoryFeatureLevel } =>
            Invalid($"Default limits need feature level {KeyspaceLimits.HistoryFeatureLevel}."),
        GrantLeaseCommand { Lease: 0 } or RevokeLeaseCommand { Lease: 0 } => Invalid("The lease ID must not be 0."),
        GrantLeaseCommand { TtlSeconds: < 1 } => Invalid("The lease TTL must be at least 1 second."),
        GrantLeaseCommand { TtlSeconds: > KeyspaceLimits.LeaseTtlSecondsMax } grant => new Refusal(
            LutraError.TooLarge, $"The lease TTL must be at most {KeyspaceLimits.LeaseTtlSecondsMax} seconds, not {grant.TtlSeconds}."),
        CheckpointLeasesCommand checkpoint when checkpoint.Leases.Any(one => one.Lease == 0 || one.Seconds < 0) =>
            Invalid("A lease checkpoint needs lease IDs and non-negative TTLs."),
        FollowCommand follow => FollowRules.Check(follow),
        AuthCommand auth => AuthRules.Check(auth),
        AlarmCommand { Alarm.Kind: not (AlarmKind.NoSpace or AlarmKind.Corrupt) } alarm => Invalid($"Unknown alarm type {(int)alarm.Alarm.Kind}."),
        CompactCommand or SetFeatureLevelCommand or GrantLeaseCommand or RevokeLeaseCommand or CheckpointLeasesCommand or AlarmCommand
            or RetiredCommand or RevertProgressCommand => null,
    };

    private static Refusal? CheckEnvelope(in CommandEnvelope envelope, Command command)
    {
        if (envelope.IdempotencyKey is not { } key)
            return null;
        if (command is not (WriteCommand or CompactCommand))
            return Invalid("Only writes and compactions accept an idempotency key; this command is safe to retry without one.");
        var bytes = Encoding.UTF8.GetByteCount(key);
        return bytes switch
        {
            0 => Invalid("The idempotency key must not be empty."),
            > WriteOptions.IdempotencyKeyBytesMax => new Refusal(
                LutraError.TooLarge, $"The idempotency key has {bytes} bytes; the limit is {WriteOptions.IdempotencyKeyBytesMax}."),
            _ => null,
        };
    }

    private static Refusal Invalid(string message) => new(LutraError.InvalidArgument, message);
}
