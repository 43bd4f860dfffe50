using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Cli.Transfer;
using Spectre.Console;

namespace Lutra.Cli.Client;

internal sealed class DelCommand : ClientCommand
{
    // Other writes wait while a piece is deleted.
    private const int PieceKeys = 5000;

    private readonly Argument<string?> key = new("key") { Description = "The key", Arity = ArgumentArity.ZeroOrOne };
    private readonly RangeOptions range = new();
    private readonly Option<bool> yes = new("--yes", "-y") { Description = "Delete a range without confirmation" };

    private DelCommand()
        : base("del", "Deletes a key, or a range of keys")
    {
        Aliases.Add("delete");
        Add(key);
        range.AddTo(this);
        Add(yes);
    }

    public static Command Create() => new DelCommand();

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var single = parsed.GetValue(key);
        if (single is null == !range.IsGiven(parsed))
            throw new LutraException(LutraError.InvalidArgument, "Specify either a key, or a range with --prefix, --from or --to.");
        if (single is null && !parsed.GetValue(yes) && !await ConfirmAsync(client, range.Of(parsed), cancellationToken))
            return ExitCode.Error;

        var what = single is null ? range.Of(parsed) : KeyRange.Single(TextFormat.ToBytes(single));
        DeleteResult done;
        try
        {
            done = await client.DeleteAsync(new DeleteOperation(what), default, cancellationToken);
        }
        catch (LutraException refusal) when (refusal.Error == LutraError.TooLarge && single is null)
        {
            done = await DeleteInPiecesAsync(client, what, cancellationToken);
        }
        if (writer.IsJson)
            ResultWriter.Json(new JsonObject { ["deleted"] = done.Deleted, ["revision"] = done.Revision.Value });
        else
            Console.Out.WriteLine(done.Deleted);
        return done.Deleted == 0 && single is not null ? ExitCode.NotFound : ExitCode.Ok;
    }

    /// <summary>For more keys than a server deletes at once. Each piece is deleted as a whole.</summary>
    private static async Task<DeleteResult> DeleteInPiecesAsync(ILutraClient client, KeyRange what, CancellationToken cancellationToken)
    {
        var piece = await ReadPieceAsync(client, what, cancellationToken);
        return await TransferProgress.ShowAsync("Deleting", piece.Count, async moved =>
        {
            for (var (left, deleted) = (what, 0L); ; piece = await ReadPieceAsync(client, left, cancellationToken))
            {
                // The first key after the last of the piece.
                var end = piece.More ? (byte[])[.. piece.KeyValues[^1].Key.Span, 0] : left.End;
                var done = await client.DeleteAsync(new DeleteOperation(new KeyRange(left.From, end)), default, cancellationToken);
                deleted += done.Deleted;
                if (!piece.More)
                    return done with { Deleted = deleted };
                moved(deleted);
                left = new KeyRange(end!.Value, left.End);
            }
        });
    }

    private static ValueTask<RangeResult> ReadPieceAsync(ILutraClient client, KeyRange left, CancellationToken cancellationToken) =>
        client.RangeAsync(new RangeOperation(left, Limit: PieceKeys, KeysOnly: true), default, cancellationToken);

    private static async Task<bool> ConfirmAsync(ILutraClient client, KeyRange what, CancellationToken cancellationToken)
    {
        var counted = await client.RangeAsync(new RangeOperation(what, CountOnly: true), default, cancellationToken);
        if (counted.Count == 0)
            return true;
        var keys = counted.Count == 1 ? "1 key" : $"{counted.Count} keys";
        if (Console.IsInputRedirected || Console.IsOutputRedirected)
        {
            ErrorOutput.Write($"This would delete {keys}. Confirm with --yes, because standard input is not a terminal.");
            return false;
        }

        return AnsiConsole.Confirm($"Delete {keys}?", defaultValue: false);
    }
}
