using System.Collections.Concurrent;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Copy;

/// <summary>
/// Decides whether this process may store the snapshot of a state machine. Every process applies the same log of commands to its own copy
/// of the state. If their code differs, so can their copies, and the snapshot decides whose results survive. The rule is that the senior
/// stores it: the running process that submitted its first command earliest. The revision of that command is a process's age, and its place
/// in the order is its <see cref="Rank"/>.
/// </summary>
/// <remarks>
/// <para>
/// There is no registry of processes, so this class keeps the list of earlier ones that may be running. A process enters the list with any
/// batch that it appends to the log. It leaves by stating a later rank, or by not answering a call, which is a batch that asks all earlier
/// processes for one of theirs. This process is the senior only while the list is empty. Where a snapshot may have replaced batches that it
/// has not seen, the list gets an entry for unknown processes.
/// </para>
/// <para>
/// For example, A first submits at revision 10 and B at revision 50, so B lists A. A is killed. When a snapshot is overdue, B appends a
/// call, gets no answer, removes A, and stores the snapshot (docs/design/decisions/state-machines.md).
/// </para>
/// <para>
/// The object outlives a reload of the copy. Only the loop that follows the log passes it batches; any thread may use the other members.
/// </para>
/// </remarks>
internal sealed class Seniority
{
    // Stands for processes whose batches this one has not seen, and for those beyond NamesMax.
    private const string Unknown = "";
    private const int NamesMax = 1000;

    private readonly ConcurrentDictionary<string, (Rank Rank, Revision HeardAt)> earlier = new(concurrencyLevel: 1, capacity: 8);
    private Rank age = Rank.Reader;
    private bool isLeaving;
    private Revision lastHeardAt;

    // The rank in this process's last batch; the default if a later process may not know it.
    private Rank announced;

    /// <summary>Why the copy is <see cref="CopyState.InDoubt"/>; null if it is not.</summary>
    public SuspectException? Doubt { get; set; }

    /// <summary>The position of the last invitation to this process; 0 if there is none.</summary>
    public long InvitedAt { get; private set; }

    public bool HasSubmitted => age != Rank.Reader;

    public Rank Rank => isLeaving || Doubt is not null ? Rank.Last : age;

    /// <summary>The state of a copy that is loaded.</summary>
    public CopyState State => this switch
    {
        { isLeaving: true } => CopyState.Leaving,
        { Doubt: not null } => CopyState.InDoubt,
        { earlier.IsEmpty: true } => CopyState.Senior,
        _ => CopyState.Junior,
    };

    /// <summary>Whether the others need a batch from this process to know its rank, or that it is running.</summary>
    public bool OwesAnswer => HasSubmitted && announced != Rank;

    /// <summary>Whether only a roll call can show which earlier processes there are.</summary>
    public bool NeedsRollCall => HasSubmitted && earlier.ContainsKey(Unknown);

    public bool IsEarlier(Rank other) => other.IsBefore(age);

    /// <summary>Whether one of the earlier processes had submitted its first command by a revision.</summary>
    public bool HasEarlier(Revision submittedBy) => earlier.Any(known => known.Value.Rank.Value <= submittedBy.Value);

    /// <summary>Whether a process is earlier than this one, and none that has written since a snapshot is earlier still.</summary>
    public bool IsSenior(Rank other, SnapshotHead since) =>
        IsEarlier(other) && !earlier.Any(known => known.Value.Rank.IsBefore(other) && known.Value.HeardAt.Value >= since.Revision);

    /// <summary>Prepares for the batches that follow a snapshot which the copy loads.</summary>
    public void Load(LogCursor end)
    {
        Doubt = null;
        InvitedAt = 0;
        var hasSeenAll = end.Head.Revision == 0 ? end.Head.Generation == 1 : end.Head.Revision <= lastHeardAt.Value;
        if (hasSeenAll)
            return;

        // The snapshot may have replaced the last batch of a quiet senior, or a call to this process.
        earlier[Unknown] = (Rank.Reader, end.HeadRevision);
        announced = default;
    }

    public void AddOwn(AppliedBatch batch)
    {
        lastHeardAt = batch.Revision;
        announced = batch.Rank;
        if (batch.HasCommands && !HasSubmitted)
            age = new(batch.Revision.Value);
    }

    public void AddOther(AppliedBatch batch)
    {
        lastHeardAt = batch.Revision;
        if (!IsEarlier(batch.Rank))
            earlier.TryRemove(batch.Writer, out _);
        else if (earlier.ContainsKey(batch.Writer) || earlier.Count < NamesMax)
            earlier[batch.Writer] = (batch.Rank, batch.Revision);
        else
            earlier[Unknown] = (Rank.Reader, batch.Revision);

        var isLater = Rank.IsBefore(batch.Rank);
        var invites = batch.Has(NoteKind.Invitation);
        if (isLater && (invites || batch.Has(NoteKind.RollCall)))
            announced = default;

        // A host of 0.8.0 invites those that have served more callers. It gets an invitation in return, which it follows.
        if (invites && !batch.IsReplayed && (isLater || batch.Rank == Rank.OlderRelease))
            InvitedAt = batch.Position;
    }

    /// <summary>Takes the processes that have not answered a call for gone. Older releases do not know roll calls.</summary>
    /// <param name="before">A revision before that of the call.</param>
    public void ForgetSilent(NoteKind call, Revision before)
    {
        foreach (var known in earlier)
        {
            if (known.Value.HeardAt <= before && (call == NoteKind.Invitation || known.Value.Rank != Rank.OlderRelease))
                earlier.TryRemove(known);
        }
    }

    public void Leave() => isLeaving = true;
}
