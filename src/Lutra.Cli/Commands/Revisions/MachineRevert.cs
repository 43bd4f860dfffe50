using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;
using Lutra.Abstractions.Keys;
using Lutra.Abstractions.Text;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>Takes a state machine back as a whole, if the prefix of a revert turns out to be exactly that of one.</summary>
/// <param name="readPast">Lists keys as they were at the revision to go back to.</param>
internal sealed class MachineRevert(StoredMachine stored, KeyReader readPast)
{
    private bool isRead;
    private KeyValue? head;
    private StoredMachine.Past? past;

    public string Prefix => stored.Prefix;

    public bool IsFound => past is not null;

    /// <returns>Null if the range is not a prefix that a state machine can have.</returns>
    public static MachineRevert? For(ILutraClient client, KeyRange range, KeyReader readPast) =>
        range is { From.IsEmpty: false, End: not null } && Utf8.IsValid(range.From.Span)
            ? new(new StoredMachine(client, Encoding.UTF8.GetString(range.From.Span)), readPast)
            : null;

    public static string Advice(string prefix, long revision) =>
        $"To take it back, dropping all later commands, run: lutra revert --prefix {ShellWord.Quote(prefix)} --to {revision}";

    /// <summary>Replaces the keys of the state machine, which a revert leaves out, with one last step for all of them.</summary>
    public async IAsyncEnumerable<IReadOnlyList<KeyRevert>> IncludeInAsync(
        IAsyncEnumerable<IReadOnlyList<KeyRevert>> pages, bool isDryRun, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // The first page comes first, because its errors explain an invalid request best.
        await foreach (var page in pages)
        {
            await ReadOnceAsync(cancellationToken);
            yield return past is null ? page : [.. page.Where(key => key.StateMachine != Prefix)];
        }

        // Even if no value differs, the keys may have been written again, which stops the state machine.
        await ReadOnceAsync(cancellationToken);
        if (past is null)
            yield break;
        if (!isDryRun)
            await stored.RevertAsync(past, cancellationToken);
        yield return [new KeyRevert(new KeyDifference(head, head), UndoAction.Restore) { StateMachine = Prefix }];
    }

    private async Task ReadOnceAsync(CancellationToken cancellationToken)
    {
        if (isRead)
            return;
        isRead = true;
        head = await readPast(Do.Get(stored.HeadKey).Range).FirstOrDefaultAsync(cancellationToken);
        if (head is not null && KeyKinds.Of(head) == KeyKind.StateMachine)
            past = await stored.ReadPastAsync(readPast);
    }
}
