using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Apply;

/// <summary>Writes a <see cref="RevisionStamp"/> for each revision whose time, user or cause differs from the one before.</summary>
internal sealed class StampTable(TableStore tables)
{
    private readonly ByteWriter value = new();
    private RevisionStamp? last;
    private volatile bool hasAny;

    /// <summary>Thread-safe.</summary>
    public bool HasAny => hasAny;

    public void Begin(RevisionStamp? newest) => (last, hasAny) = (newest, newest is not null);

    /// <summary>Called after each command.</summary>
    public void Applied(in DecodedCommand command, long revisionBefore, in StateRecord state)
    {
        var hasChanged = state.Revision != revisionBefore && command.Command is not (FollowCommand and not ChangesCommand);
        if (state.FeatureLevel < KeyspaceLimits.StampsFeatureLevel || (!hasChanged && last is not null))
            return;
        var (cause, user) = hasChanged ? (CauseOf(command.Command), command.Envelope.Caller.Name) : (RevisionCause.Unknown, null);
        Put(state.Revision, cause, command.Envelope.TimeMillis, user);
    }

    /// <summary>The revisions from <paramref name="first"/> on were written at unknown times before this one.</summary>
    public void Skipped(long first, long timeMillis) => Put(first, RevisionCause.Unknown, timeMillis, user: null);

    private void Put(long revision, RevisionCause cause, long timeMillis, string? user)
    {
        var runStart = last is { } before && before.TimeMillis <= timeMillis ? before.RunStart : revision;
        var stamp = new RevisionStamp(cause, timeMillis, runStart, user);
        if (last is { } same && same == stamp)
            return;
        value.Clear();
        stamp.Write(value);
        tables.Put(TableKeys.Stamp, (ulong)revision, value.Written);
        (last, hasAny) = (stamp, true);
    }

    private static RevisionCause CauseOf(Command command) => command switch
    {
        RevokeLeaseCommand { Term: null } => RevisionCause.LeaseRevoked,
        RevokeLeaseCommand => RevisionCause.LeaseExpired,
        _ => RevisionCause.Write,
    };
}
