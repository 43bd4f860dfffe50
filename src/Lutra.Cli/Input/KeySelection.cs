using System.CommandLine;
using Lutra.Abstractions.Keys;
using Lutra.Abstractions.Text;
using Lutra.Cli.Output;

namespace Lutra.Cli.Input;

/// <summary>How a command may name its keys. <c>--prefix</c> is always possible.</summary>
[Flags]
internal enum KeyForms
{
    None = 0,
    KeyArgument = 1,
    PrefixArgument = 2,
    Range = 4,

    /// <summary><c>--prefix</c> takes no value, and makes a prefix of the argument.</summary>
    PrefixSwitch = 8,
}

/// <summary>Which keys a command works on. Any text is a valid key, so a read that looks like a mistake only gets a note.</summary>
/// <param name="isRequired">All keys must be asked for with <c>--all</c>.</param>
internal sealed class KeySelection(KeyForms forms, bool isRequired = false)
{
    private readonly Argument<string?> argument = new(forms.HasFlag(KeyForms.PrefixArgument) ? "prefix" : "key")
    {
        Description = (forms.HasFlag(KeyForms.PrefixArgument) ? "Like --prefix" : "One key") + (isRequired ? "" : " [default: all keys]"),
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Part<string?> prefix = new("--prefix") { Description = "The keys with this prefix" };
    private readonly Part<bool> isPrefix = new("--prefix") { Description = "Take the key as a prefix. Without a key: all keys" };
    private readonly Part<bool> all = new("--all") { Description = "All keys of the store" };
    private readonly Part<string?> from = new("--from") { Description = "The start of the key range (inclusive)", HelpName = "KEY" };
    private readonly Part<string?> to = new("--to") { Description = "The end of the key range (exclusive)", HelpName = "KEY" };

    public Option Prefix => forms.HasFlag(KeyForms.PrefixSwitch) ? isPrefix : prefix;

    public Option[] Bounds => forms.HasFlag(KeyForms.Range) ? [from, to] : [];

    public void AddTo(Command command)
    {
        if (forms.HasFlag(KeyForms.KeyArgument) || forms.HasFlag(KeyForms.PrefixArgument))
            command.Add(argument);
        command.Add(Prefix);
        Array.ForEach(Bounds, command.Add);
        if (isRequired)
            command.Add(all);
    }

    public string? KeyOf(ParseResult parsed) =>
        forms.HasFlag(KeyForms.KeyArgument) && !parsed.GetValue(isPrefix) && !parsed.GetValue(all) ? parsed.GetValue(argument) : null;

    public string? PrefixOf(ParseResult parsed) => parsed.GetValue(isPrefix) || parsed.GetValue(all)
        ? parsed.GetValue(argument) ?? ""
        : parsed.GetValue(prefix) ?? (forms.HasFlag(KeyForms.PrefixArgument) ? parsed.GetValue(argument) : null);

    /// <summary>Call it once, because it writes the notes.</summary>
    /// <param name="notesFolder">False if the command calls <see cref="NoteFolder"/> once it knows that the key is missing.</param>
    public KeyRange Of(ParseResult parsed, bool notesFolder = true)
    {
        var (key, start, first, last) = (KeyOf(parsed), PrefixOf(parsed), parsed.GetValue(from), parsed.GetValue(to));
        if (parsed.GetValue(argument) is not null && parsed.GetValue(prefix) is not null)
            throw new UsageException($"Specify either a {argument.Name} or --prefix, not both.");
        if (parsed.GetValue(all) && (start is not "" || (parsed.GetValue(prefix) ?? first ?? last) is not null))
            throw new UsageException("--all cannot be combined with a key, a prefix or a range.");
        if ((key ?? start) is not null && (first ?? last) is not null)
            throw new UsageException("A key or a prefix cannot be combined with --from or --to.");
        if (isRequired && (key ?? start ?? first ?? last) is null)
            throw new UsageException("Specify a key or --prefix. --all selects all keys.");

        NoteMoment(parsed, from);
        NoteMoment(parsed, to);
        if (notesFolder)
            NoteFolder(parsed);
        if (start is [.., '*'])
            ErrorOutput.Note($"* is not a wildcard. For all keys that begin alike, use --prefix {ShellWord.Quote(start.TrimEnd('*'))}");
        return key is not null ? KeyRange.Single(TextFormat.ToBytes(key))
            : start is not null ? KeyRange.Prefix(TextFormat.ToBytes(start))
            : new KeyRange(TextFormat.ToBytes(first ?? ""), TextFormat.ToBytes(last ?? ""));
    }

    /// <summary>For what writes, grants, or hands settings to a program. An unset shell variable gives an empty prefix or bound.</summary>
    public void RefuseEmpty(ParseResult parsed)
    {
        if (PrefixOf(parsed) is "" && !parsed.GetValue(all))
            throw new UsageException($"The prefix is empty. For all keys, {(isRequired ? "use --all instead of" : "omit")} --prefix.");
        if (Array.Find([from, to], bound => parsed.GetValue(bound) is "") is { } empty)
            throw new UsageException($"{empty.Name} is empty. To leave that end of the range open, omit it.");
    }

    public void NoteFolder(ParseResult parsed)
    {
        if (KeyOf(parsed) is not ([.., '/' or '*'] and var key))
            return;
        var folder = ShellWord.Quote(KeyFolder.Of(key.TrimEnd('*')));
        ErrorOutput.Note($"{ResultWriter.Text(key)} names one key. For the keys below it, use --prefix {folder}");
    }

    /// <summary>The words that follow a number of keys, such as "with the prefix 'app/'".</summary>
    public string Describe(ParseResult parsed) => (KeyOf(parsed), PrefixOf(parsed)) switch
    {
        ({ } key, _) => $"named {ShellWord.Quote(key)}",
        (_, { Length: > 0 } start) => $"with the prefix {ShellWord.Quote(start)}",
        _ => $"from {(parsed.GetValue(from) is { Length: > 0 } first ? $"the key {ShellWord.Quote(first)}" : "the start")} "
            + (parsed.GetValue(to) is { Length: > 0 } last ? $"to before the key {ShellWord.Quote(last)}" : "to the end of the store"),
    };

    private static void NoteMoment(ParseResult parsed, Option<string?> bound)
    {
        if (parsed.GetValue(bound) is not { } text || !Moment.Lookalike().IsMatch(text))
            return;
        var advice = parsed.CommandResult.Command.Options.OfType<MomentOption>().FirstOrDefault() is { } moment
            ? $"For a time or a revision, use {moment.Name}."
            : "This command takes no time or revision; lutra history and lutra revert do.";
        ErrorOutput.Note($"{bound.Name} {ShellWord.Quote(text)} is taken for a key. {advice}");
    }

    // By this type a test tells these options from those that a command declares itself.
    private sealed class Part<T>(string name) : Option<T>(name);
}
