using System.CommandLine;
using System.ComponentModel;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using Lutra.Cli.Client;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Recipes.Transactions;
using Lutra.Settings.Review;

namespace Lutra.Cli.Commands.Editing;

internal sealed class EditCommand : ClientCommand
{
    private const int ChangedLinesShown = 40;

    private readonly Argument<string> key = new("key") { Description = "The key; it is created if it does not exist" };
    private readonly AllowOption allow = new();

    public EditCommand()
        : base("edit", "Opens the value of a key in your editor")
    {
        Add(key);
        Add(allow);
    }

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var (name, allowed, editor) = (parsed.GetRequiredValue(key), allow.Of(parsed), Editor.Find());
        var before = await ReadAsync(client, name, cancellationToken);
        var (folder, hasUnsavedText) = ((DirectoryInfo?)null, false);
        try
        {
            // Only its owner can open this directory.
            folder = Directory.CreateTempSubdirectory("lutra-edit-");
            var path = Path.Combine(folder.FullName, FileNameOf(name));
            await File.WriteAllBytesAsync(path, before.Value, cancellationToken);
            var hasSucceeded = await editor.EditAsync(path);
            var after = WithoutAddedLineEnd(before.Value, await File.ReadAllBytesAsync(path, cancellationToken));
            hasUnsavedText = !before.Value.Span.SequenceEqual(after);
            if (!hasSucceeded)
                return Fail(ExitCode.Error, $"The editor '{editor.Command}' failed, so nothing was saved. VISUAL or EDITOR chooses it.");
            if (!hasUnsavedText)
                return Report(writer, before.ModRevision, hasChanged: false);
            var view = writer.IsTable ? DiffView.OnTerminal(ChangedLinesShown, option: null) : null;
            view?.Write("Your change:", name, before.Value.Span, after);
            if (!await ConfirmAsync(client, before, after, allowed, cancellationToken))
                return Fail(ExitCode.Error, "Nothing was saved.");

            var put = new PutOperation(before.Key, after, before.Lease);
            var isUnchanged = AtomicWrite.IsAt(before.Key, before.ModRevision.Value);
            if (await AtomicWrite.TryAsync(client, [isUnchanged], [put], cancellationToken) is not { } revision)
            {
                if (view is not null && await client.GetAsync(name, cancellationToken: cancellationToken) is { } theirs)
                    view.Write($"Changed meanwhile, as of revision {theirs.ModRevision}:", name, before.Value.Span, theirs.Value.Span);
                return Fail(ExitCode.CompareFailed, "The key was changed or deleted while you were editing, so nothing was saved.");
            }

            hasUnsavedText = false;
            return Report(writer, revision, hasChanged: true);
        }
        catch (LutraException refusal)
        {
            // The reason comes before the place of the text.
            return ErrorOutput.Report(refusal);
        }
        catch (Win32Exception fault)
        {
            return Fail(ExitCode.Error, $"The editor needs a shell. {fault.Message}");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return Fail(ExitCode.Error, $"The temporary file cannot be used: {fault.Message}");
        }
        finally
        {
            if (hasUnsavedText)
                ErrorOutput.Hint($"Your text is kept in {Path.Combine(folder!.FullName, FileNameOf(name))}");
            else if (folder is { Exists: true })
                folder.Delete(recursive: true);
        }
    }

    /// <returns>An empty value without a revision if the key does not exist.</returns>
    private static async Task<KeyValue> ReadAsync(ILutraClient client, string name, CancellationToken cancellationToken)
    {
        var bytes = TextFormat.ToBytes(name);
        return (await client.RangeAsync(new RangeOperation(KeyRange.Single(bytes)), default, cancellationToken)).KeyValues switch
        {
            [] when name.EndsWith('/') => throw new LutraException(
                LutraError.InvalidArgument, "To edit a prefix, save it with 'lutra get --prefix P --format yaml', then use 'lutra apply'."),
            [] => new KeyValue(bytes, default, default, default, Version: 0),
            [var found] when Utf8.IsValid(found.Value.Span) && !found.Value.Span.Contains((byte)0) => found,
            _ => throw new LutraException(
                LutraError.InvalidArgument, "The value is not text. Use 'lutra get KEY > FILE' and 'lutra put KEY - < FILE'."),
        };
    }

    /// <summary>On a terminal, the answer to a question allows the mistakes. A script cannot answer, so they stop it.</summary>
    private static async Task<bool> ConfirmAsync(
        ILutraClient client, KeyValue before, byte[] after, SettingsMistakes allowed, CancellationToken cancellationToken)
    {
        var edit = new KeyDifference(before.Version == 0 ? null : before, before with { Value = after });
        var review = await ChangeReview.OfEditAsync(client, edit, YamlSyntax.FindFault, cancellationToken);
        if (Console.IsInputRedirected || Console.IsOutputRedirected)
            review.Require(allowed, AllowOption.Advice);
        var refused = review.Found & ~allowed;
        foreach (var mistake in review.Mistakes.Where(mistake => refused.HasFlag(mistake.Kind)))
            ErrorOutput.Write(mistake.Text);
        return refused == SettingsMistakes.None
            || await Confirmation.AskAsync($"Allow {MistakeNames.Of(refused)}, and save it anyway?", cancellationToken);
    }

    // The extension selects the editor's syntax highlighting.
    private static string FileNameOf(string name) =>
        Path.GetExtension(name) is { Length: > 1 and < 12 } extension && extension[1..].All(char.IsAsciiLetterOrDigit)
            ? $"value{extension}"
            : "value.txt";

    // Editors end the last line, which would change a value such as a host name.
    private static byte[] WithoutAddedLineEnd(ReadOnlyMemory<byte> before, byte[] after) => after switch
    {
        _ when before.Span is [.., (byte)'\n'] => after,
        [.. var text, (byte)'\r', (byte)'\n'] => text,
        [.. var text, (byte)'\n'] => text,
        _ => after,
    };

    private static ExitCode Fail(ExitCode code, string message)
    {
        ErrorOutput.Write(message);
        return code;
    }

    private static ExitCode Report(ResultWriter writer, Revision revision, bool hasChanged)
    {
        writer.Write(
            new JsonObject { ["revision"] = revision.Value, ["changed"] = hasChanged },
            hasChanged ? $"Saved as revision {revision}." : "No changes.");
        return ExitCode.Ok;
    }
}
