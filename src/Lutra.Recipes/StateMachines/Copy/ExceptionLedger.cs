using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Copy;

/// <summary>
/// Notices that this process runs other code than its peers, by comparing exceptions. Every process applies every command to its own copy
/// of the state, so a command must throw in all copies or in none. The process that submitted it, its writer, learns the outcome only after
/// the command is in the log. It therefore reports in a later batch which of its commands threw. Only the loop that follows the log calls
/// this class.
/// </summary>
/// <remarks>
/// <para>
/// An exception of another writer's command is a suspect until that writer's report confirms or refutes it. Writers report in the order of
/// the log, so a report that passes over a suspect refutes it, and a repeated report changes nothing. A refuted suspect puts this copy in
/// doubt only if its writer is an earlier process (see <see cref="Seniority"/>). The ledger covers only the log since the last snapshot,
/// from which all copies continue.
/// </para>
/// <para>
/// For example, the old process A submits a command and gets a result. In the new process B, which has a bug, the same command throws. A's
/// next batch reports no exception up to that command. B is then in doubt: it warns, and leaves the next snapshot to A.
/// </para>
/// </remarks>
internal sealed class ExceptionLedger(CopyStatus status, SnapshotHead head)
{
    private readonly Dictionary<string, Account> accounts = [];
    private bool hasReportedProblem;

    /// <summary>Whether a command has thrown here that is not known to have thrown for its caller.</summary>
    public bool HasSuspect => status.Seniority.Doubt is not null || accounts.Values.Any(account => account.Unsettled.Count > 0);

    /// <summary>Such an exception, on which an earlier process has not reported; null if there is none.</summary>
    public SuspectException? Unconfirmed =>
        accounts.Values.SelectMany(account => account.Unsettled).FirstOrDefault(suspect => status.Seniority.IsEarlier(suspect.Rank));

    public void Add(AppliedBatch batch)
    {
        if (batch.ValueOf(NoteKind.ReportedThrough) is not { } through)
        {
            // Releases before 0.8.0 report nothing, so there is nothing to compare.
            accounts[batch.Writer] = new() { SettledThrough = LogNote.LastIdAt(batch.Position) };
            return;
        }

        foreach (var id in batch.Reported())
            Confirm(AccountOf(batch), id, batch);
        if (accounts.TryGetValue(batch.Writer, out var account))
            Refute(account, LogNote.LastIdAt(through));
        foreach (var (id, thrown) in batch.Exceptions())
            AccountOf(batch).Unsettled.Enqueue(new(id, batch.Revision, batch.Rank, thrown));
    }

    /// <summary>Forgets the commands that a new snapshot contains.</summary>
    public void Trim(SnapshotHead next)
    {
        head = next;
        hasReportedProblem = false;
        var lastId = LogNote.LastIdAt(head.Position);
        if (status.Seniority.Doubt?.Id <= lastId)
            status.Seniority.Doubt = null;
        foreach (var (writer, account) in accounts)
        {
            while (account.Unsettled.TryPeek(out var suspect) && suspect.Id <= lastId)
                account.Unsettled.Dequeue();
            if (account.Unsettled.Count == 0 && account.SettledThrough <= lastId)
                accounts.Remove(writer);
        }
    }

    private Account AccountOf(AppliedBatch batch) =>
        accounts.TryGetValue(batch.Writer, out var account) ? account : accounts[batch.Writer] = new();

    // A writer reports in the order of the log, and repeats a report until it has seen it there.
    private void Confirm(Account account, long id, AppliedBatch report)
    {
        if (id <= Math.Max(account.SettledThrough, LogNote.LastIdAt(head.Position)))
            return;
        Refute(account, id - 1);
        account.SettledThrough = id;
        if (account.Unsettled.TryPeek(out var suspect) && suspect.Id == id)
            account.Unsettled.Dequeue();
        else if (!status.Seniority.IsSenior(report.Rank, head))
            status.Note("has accepted a command that threw for its caller. The process that submitted it may have faulty code.");
        else if (!hasReportedProblem)
            ReportProblem(new($"A command before revision {report.Revision} threw for its caller, but not in this copy."));
    }

    private void Refute(Account account, long throughId)
    {
        while (account.Unsettled.TryPeek(out var suspect) && suspect.Id <= throughId)
        {
            account.Unsettled.Dequeue();
            if (status.Seniority.IsEarlier(suspect.Rank) && !(status.Seniority.Doubt?.Id > suspect.Id))
                status.Seniority.Doubt = suspect;

            if (!status.Seniority.IsSenior(suspect.Rank, head))
                status.Note($"has thrown {suspect.Thrown.GetType().Name} on a command whose caller got a result. "
                    + "The process that submitted it may have faulty code.");
            else if (!hasReportedProblem)
                ReportProblem(suspect.Describe());
        }
    }

    private void ReportProblem(StateMachineException cause)
    {
        hasReportedProblem = true;
        status.Warn("differs from that of the senior process", cause);
    }

    /// <summary>The commands of one writer.</summary>
    private sealed class Account
    {
        /// <summary>Those that threw here, and on which it has not reported, in the order of the log.</summary>
        public Queue<SuspectException> Unsettled { get; } = [];

        /// <summary>Reports up to this id are repeats.</summary>
        public long SettledThrough { get; set; }
    }
}

/// <summary>What another process's command threw in this copy.</summary>
/// <param name="Id">The command's <see cref="LogNote.CommandId"/>.</param>
/// <param name="Rank">That of its writer.</param>
internal sealed record SuspectException(long Id, Revision Revision, Rank Rank, Exception Thrown)
{
    public StateMachineException Describe(string caller = "but not for its caller") =>
        new($"A command of revision {Revision} threw in this copy, {caller}. {Thrown.GetType().Name}: {Thrown.Message}", Thrown);
}
