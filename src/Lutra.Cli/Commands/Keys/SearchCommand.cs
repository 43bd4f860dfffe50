using System.CommandLine;
using Lutra.Cli.Client;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Keyspace.Auth;
using Lutra.Recipes.Keys;
using Lutra.Settings.Diffs;

namespace Lutra.Cli.Commands.Keys;

/// <summary>Reads a range page by page and prints the keys that match, so it needs nothing from the server that etcd lacks.</summary>
internal sealed class SearchCommand : ClientCommand
{
    private readonly Argument<string> text = new("text") { Description = "What to find, in any case, and also where JSON has escaped it" };
    private readonly KeySelection keys = new(KeyForms.Range);
    private readonly ShowValuesOption values = new() { Description = "Show the matches, without masks [default: masked, on a terminal]" };
    private readonly LocalOption local = new();

    public SearchCommand()
        : base("search", "Finds the keys whose name or value contains a text")
    {
        Add(text);
        keys.AddTo(this);
        Add(values);
        Add(local);
    }

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        if (parsed.GetRequiredValue(text) is not { Length: > 0 } wanted)
            throw new UsageException("The text to search for is empty.");
        var search = new TextSearch(wanted);
        var options = local.Of(parsed);
        var (ranges, total) = await ReadableAsync(client, parsed, options, cancellationToken);
        var pager = new RangePager(client, options) { PinsRevision = false };
        var searched = 0L;
        var matches = 0L;
        try
        {
            await TransferProgress.ShowAsync("Searching", total, SearchAsync);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            ErrorOutput.Write($"Stopped after {searched} of {total} keys.");
            return ExitCode.Error;
        }

        if (matches == 0)
            ErrorOutput.Hint($"None of the {searched} keys contains that text. Encrypted values are not searched.");
        return ExitCode.Ok;

        async Task<long> SearchAsync(Action<double> progress)
        {
            foreach (var range in ranges)
            {
                await foreach (var found in pager.KeysAsync(new RangeOperation(range), cancellationToken))
                {
                    progress(++searched);
                    if (!search.Matches(found))
                        continue;
                    matches++;
                    Print(found, search, parsed, writer);
                }
            }

            return matches;
        }
    }

    private void Print(KeyValue found, TextSearch search, ParseResult parsed, ResultWriter writer)
    {
        TransferProgress.ClearLine();
        var name = ResultWriter.Text(found.Key.Span);
        if (writer.IsJson)
            Console.Out.WriteLine(ResultWriter.Json(found, withValue: parsed.GetValue(values)).ToJsonString());
        else if (values.Of(parsed))
            Console.Out.WriteLine($"{name}\t{ResultWriter.Text(search.Excerpt(found, values.Masks(parsed)))}");
        else
            Console.Out.WriteLine(name);
    }

    /// <summary>The parts of the selected range that the user may read, and their number of keys.</summary>
    private async Task<(IReadOnlyList<KeyRange> Ranges, long Keys)> ReadableAsync(
        ILutraClient client, ParseResult parsed, ReadOptions options, CancellationToken cancellationToken)
    {
        var selected = keys.Of(parsed);
        try
        {
            return await CountAsync([selected]);
        }
        catch (LutraException denied) when (denied.Error == LutraError.Denied)
        {
            // A client does not know its user if that comes from a certificate or a token.
            if (client is not Lutra.Client.LutraClient { Options.Credentials.User: { Length: > 0 } user })
                throw new LutraException(denied.Error, $"{denied.Message} Name the keys that you may read with --prefix.", denied);
            List<Permission> permissions = [];
            foreach (var role in (await client.Users.UserAsync(user, cancellationToken)).Roles)
                permissions.AddRange((await client.Users.RoleAsync(role, cancellationToken)).Permissions);
            var readable = permissions.Where(permission => permission.Kind != PermissionKind.Write).Select(permission => permission.Range);
            if (KeyPermissions.Of(readable).Within(selected) is not [_, ..] parts)
                throw;
            ErrorOutput.Note("Only the keys that you may read are searched.");
            return await CountAsync(parts);
        }

        async Task<(IReadOnlyList<KeyRange>, long)> CountAsync(IReadOnlyList<KeyRange> ranges)
        {
            var count = 0L;
            foreach (var range in ranges)
                count += (await client.RangeAsync(new RangeOperation(range, CountOnly: true), options, cancellationToken)).Count;
            return (ranges, count);
        }
    }
}
