using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Shell.Verbs;

/// <summary>Transactions: commands between "begin" and "commit", and "txn" with compares.</summary>
internal static class TransactionVerbs
{
    public static readonly IReadOnlyList<Verb> All =
    [
        new(["begin"], "begin", "begins a transaction of put, get and del commands", static (shell, words, _) => words.Count == 0 ? Begin(shell) : null)
        {
            Details = """
                Commands print QUEUED and run at commit. If one is refused, none are run.
                  begin
                  put a 1
                  put b 2
                  commit
                """,
        },
        new(["commit"], "commit", "runs the transaction atomically", static (shell, words, stop) => words.Count == 0 ? CommitAsync(shell, stop) : null)
        {
            Details = """
                Prints OK, followed by the result of each command.
                """,
        },
        new(["discard"], "discard", "cancels the transaction", static (shell, words, _) => words.Count == 0 ? Discard(shell) : null)
        {
            Details = """
                None of its commands are run.
                """,
        },
        new(
            ["txn"], "txn if <compare> then <operation> else <operation>", "runs a transaction with compares",
            static (shell, words, stop) => words.Count > 0 ? TransactAsync(shell, words, stop) : null)
        {
            Details = """
                Runs the operations after "then" if all compares succeed, otherwise those
                after "else". Compares: exists KEY, missing KEY, and
                value|version|revision|created|lease KEY =|!=|<|> VALUE.
                  txn if 'missing lock' then 'put lock me'
                  txn if 'value name = otter' then 'put name seal' else 'get name'
                """,
            Words = ["if", "then", "else"],
        },
    ];

    /// <summary>Adds the operation to the open transaction. Returns false if there is none.</summary>
    public static bool Queue(ShellContext shell, Operation operation)
    {
        if (shell.Queued is not { } queued)
            return false;
        if (queued.Count == LutraLimits.TransactionOperationsMax)
            throw new LutraException(LutraError.TooLarge, $"A transaction can have at most {LutraLimits.TransactionOperationsMax} operations: commit or discard.");
        queued.Add(operation);
        shell.WriteLine("QUEUED");
        return true;
    }

    private static Task<ExitCode> Begin(ShellContext shell)
    {
        if (shell.Queued is not null)
            return Task.FromResult(shell.Fail(ExitCode.Usage, "a transaction is already open: commit or discard it first"));
        (shell.Queued, shell.HasRefusedCommand) = ([], false);
        shell.WriteLine("OK");
        return Task.FromResult(ExitCode.Ok);
    }

    private static Task<ExitCode> Discard(ShellContext shell)
    {
        if (shell.Queued is null)
            return Task.FromResult(shell.Fail(ExitCode.Usage, "no transaction is open: use begin first"));
        shell.Queued = null;
        shell.WriteLine("OK");
        return Task.FromResult(ExitCode.Ok);
    }

    private static async Task<ExitCode> CommitAsync(ShellContext shell, CancellationToken stop)
    {
        if (shell.Queued is not { } queued)
            return shell.Fail(ExitCode.Usage, "no transaction is open: use begin first");
        shell.Queued = null;
        if (shell.HasRefusedCommand)
            return shell.Fail(ExitCode.Usage, "nothing was committed, because a command of the transaction was refused");
        var done = await shell.Client.TransactAsync(new TransactionOperation([], [.. queued], []), default, stop);
        shell.WriteLine("OK");
        Show(shell, done);
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> TransactAsync(ShellContext shell, IReadOnlyList<string> words, CancellationToken stop)
    {
        var compares = new List<Compare>();
        var then = new List<Operation>();
        var otherwise = new List<Operation>();
        var part = "";
        foreach (var word in words.Where(static word => word != BeyondFolderOption.Flag))
        {
            if (word.ToLowerInvariant() is "if" or "then" or "else")
                part = word.ToLowerInvariant();
            else if (part == "if")
                compares.Add(TransactionParser.Compare(word));
            else if (part == "then")
                then.Add(TransactionParser.Operation(word));
            else if (part == "else")
                otherwise.Add(TransactionParser.Operation(word));
            else
                return shell.Fail(ExitCode.Usage, $"expected if, then or else instead of \"{word}\"");
        }

        var transaction = new TransactionOperation([.. compares], [.. then], [.. otherwise]);
        if (!words.Contains(BeyondFolderOption.Flag))
            TransactionParser.RequireFolders(transaction);
        var done = await shell.Client.TransactAsync(transaction, default, stop);
        shell.WriteLine(done.Succeeded ? "then" : "else");
        Show(shell, done);
        return done.Succeeded ? ExitCode.Ok : ExitCode.CompareFailed;
    }

    private static void Show(ShellContext shell, TransactionResult done)
    {
        foreach (var result in done.Results)
        {
            switch (result)
            {
                case PutResult:
                    shell.WriteLine("OK");
                    break;
                case DeleteResult deleted:
                    shell.WriteLine($"(integer) {deleted.Deleted}");
                    break;
                case RangeResult { KeyValues.IsEmpty: true }:
                    shell.WriteLine("(nil)");
                    break;
                case RangeResult found:
                    foreach (var each in found.KeyValues)
                        shell.WriteLine($"{ResultWriter.Text(each.Key.Span)} = {ResultWriter.Text(each.Value.Span)}");
                    break;
            }
        }
    }
}
