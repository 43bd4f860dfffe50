using System.Globalization;
using System.Text.RegularExpressions;
using Lutra.Abstractions.Text;
using Lutra.Cli.Output;

namespace Lutra.Cli.Input;

/// <summary>A point in the history, named by a time or by a revision. The default is neither.</summary>
internal readonly partial record struct Moment(Revision Revision, DateTimeOffset? Time = null)
{
    /// <summary>"now" is the newest revision, even if this machine's clock is behind that of the cluster.</summary>
    public bool IsNow { get; private init; }

    public bool IsFuture => Time > TimeProvider.System.GetUtcNow();

    /// <summary>A number is a revision, and anything else a time. A terminal is told how a time was read.</summary>
    /// <param name="name">The option or argument, for messages.</param>
    public static Moment Parse(string name, string text)
    {
        if (long.TryParse(text, CultureInfo.InvariantCulture, out var revision))
            return revision >= 1 ? new Moment(new Revision(revision)) : throw Invalid($"{name}: a revision must be at least 1.");
        try
        {
            var time = PointInTime.Parse(text, TimeProvider.System);
            if (!Console.IsErrorRedirected && PointInTime.Format(time.ToLocalTime()) is var read && read != text)
                ErrorOutput.Hint($"{name} {ShellWord.QuoteIfNeeded(text)} is {read}.");
            return new Moment(Revision.None, time) { IsNow = PointInTime.IsNow(text) };
        }
        catch (FormatException invalid)
        {
            throw Invalid($"{name}: {invalid.Message}");
        }
    }

    /// <summary>Matches what was probably meant as a moment, valid or not.</summary>
    [GeneratedRegex(@"^(?:[0-9]+(?:[smhd]|:[0-9:]+)?|[0-9]{4}-[0-9]{2}-[0-9]{2}(?:[Tt ].*)?|.* ago|now|today|yesterday)\z")]
    public static partial Regex Lookalike();

    /// <summary>Refuses a time in the future.</summary>
    public Moment InPast(string name) => IsFuture ? throw Invalid($"{name} is in the future ({Time:u}). Check the time zone.") : this;

    public ValueTask<Revision> ResolveAsync(ILutraHistory history, ReadOptions options, CancellationToken cancellationToken) =>
        Time is { } time ? history.RevisionAtAsync(IsNow ? time.AddYears(1) : time, options, cancellationToken) : new(Revision);

    /// <summary>Where a list of changes begins: with the revision, or after the time.</summary>
    public async Task<Revision> FirstChangeAsync(ILutraHistory history, ReadOptions options, CancellationToken cancellationToken) =>
        Time is null ? Revision : (await ResolveAsync(history, options, cancellationToken)).Next;

    private static LutraException Invalid(string message) => new(LutraError.InvalidArgument, message);
}
