using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Recipes.Keys;

namespace Lutra.Cli.Commands.Shell.Verbs;

internal static class KeyVerbs
{
    public static readonly IReadOnlyList<Verb> All =
    [
        new(["put", "set"], "put <key> <value>", "writes a key", static (shell, words, stop) => words is [var key, var value] ? PutAsync(shell, key, value, stop) : null, TakesKeys: true)
        {
            Details = """
                Keys and values are any text. Quote them if they contain spaces.
                  put name otter
                  put name 'an otter'
                  put user/7 "said \"hello\""
                """,
        },
        new(["get"], "get <key>", "reads a key", static (shell, words, stop) => words is [var key] ? GetAsync(shell, key, stop) : null, TakesKeys: true)
        {
            Details = """
                Reads the current value, confirmed by a majority.
                  get name
                  get "a key with blanks"
                """,
        },
        new(["delete", "rm"], "delete <key>", "deletes a key",
            static (shell, words, stop) => words is [var key] ? DeleteAsync(shell, key, stop) : null, TakesKeys: true)
        {
            Details = """
                  delete name
                """,
        },
        new(["del"], "del <key> ...", "deletes several keys and prints how many existed", static (shell, words, stop) => words.Count > 0 ? DelAsync(shell, words, stop) : null, TakesKeys: true)
        {
            Details = """
                Deletes them atomically.
                  del name age city
                """,
        },
        new(["exists"], "exists <key> ...", "counts how many of the keys exist", static (shell, words, stop) => words.Count > 0 ? ExistsAsync(shell, words, stop) : null, TakesKeys: true)
        {
            Details = """
                  exists name age
                """,
        },
        new(["keys", "ls"], "keys [<prefix>]", "lists keys", static (shell, words, stop) =>
            words.Count <= 1 ? ListAsync(shell, words.Count == 0 ? "" : words[0], withValues: false, stop) : null, TakesKeys: true)
        {
            Details = """
                All keys with the prefix, or all keys, in byte order.
                  keys user/
                """,
        },
        new(["getall", "all"], "getall", "lists all keys with their values", static (shell, words, stop) => words.Count == 0 ? ListAsync(shell, "", withValues: true, stop) : null)
        {
            Details = """
                All at one revision. To write them to a file, use: lutra export
                """,
        },
    ];

    public static byte[] Bytes(string text) => TextFormat.ToBytes(text);

    private static async Task<ExitCode> PutAsync(ShellContext shell, string key, string value, CancellationToken stop)
    {
        var put = new PutOperation(Bytes(key), Bytes(value));
        if (TransactionVerbs.Queue(shell, put))
            return ExitCode.Ok;
        if (shell.Tickets is { } tickets)
        {
            await tickets.StartAsync(async () => $"{shell.Wording.Succeeded} (revision {(await shell.Client.PutAsync(put, default, CancellationToken.None)).Revision})", stop);
            return ExitCode.Ok;
        }

        await shell.Client.PutAsync(put, default, stop);
        shell.WriteLine(shell.Wording.Succeeded);
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> GetAsync(ShellContext shell, string key, CancellationToken stop)
    {
        var range = new RangeOperation(KeyRange.Single(Bytes(key)));
        if (TransactionVerbs.Queue(shell, range))
            return ExitCode.Ok;
        var found = await shell.Client.RangeAsync(range, default, stop);
        if (found.KeyValues.IsEmpty)
            return shell.Fail(ExitCode.NotFound, shell.Wording.KeyNotFound);
        var value = ResultWriter.Text(found.KeyValues[0].Value.Span);
        shell.WriteLine(shell.Wording.ShowsKeys ? $"{key} = {value}" : value);
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> DeleteAsync(ShellContext shell, string key, CancellationToken stop)
    {
        var delete = new DeleteOperation(KeyRange.Single(Bytes(key)));
        if (TransactionVerbs.Queue(shell, delete))
            return ExitCode.Ok;
        var done = await shell.Client.DeleteAsync(delete, default, stop);
        shell.WriteLine(done.Deleted > 0 ? shell.Wording.Succeeded : $"{shell.Wording.Succeeded} (there was no such key)");
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> DelAsync(ShellContext shell, IReadOnlyList<string> keys, CancellationToken stop)
    {
        Operation[] deletes = [.. keys.Distinct(StringComparer.Ordinal).Select(key => new DeleteOperation(KeyRange.Single(Bytes(key))))];
        if (shell.Queued is not null)
        {
            foreach (var delete in deletes)
                TransactionVerbs.Queue(shell, delete);
            return ExitCode.Ok;
        }

        var done = await shell.Client.TransactAsync(new TransactionOperation([], [.. deletes], []), default, stop);
        shell.WriteLine($"(integer) {done.Results.OfType<DeleteResult>().Sum(each => each.Deleted)}");
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> ExistsAsync(ShellContext shell, IReadOnlyList<string> keys, CancellationToken stop)
    {
        Operation[] counts = [.. keys.Select(key => new RangeOperation(KeyRange.Single(Bytes(key)), CountOnly: true))];
        var done = await shell.Client.TransactAsync(new TransactionOperation([], [.. counts], []), default, stop);
        shell.WriteLine($"(integer) {done.Results.OfType<RangeResult>().Sum(each => each.Count)}");
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> ListAsync(ShellContext shell, string prefix, bool withValues, CancellationToken stop)
    {
        var range = new RangeOperation(KeyRange.Prefix(Bytes(prefix)), KeysOnly: !withValues);
        var any = false;
        await foreach (var each in new RangePager(shell.Client).KeysAsync(range, stop))
        {
            var key = ResultWriter.Text(each.Key.Span);
            shell.WriteLine(withValues ? $"{key} = {ResultWriter.Text(each.Value.Span)}" : key);
            any = true;
        }

        if (!any)
            shell.WriteLine("No data");
        return ExitCode.Ok;
    }
}
