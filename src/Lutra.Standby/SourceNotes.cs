using System.Globalization;
using Lutra.Node.Model;
using Lutra.Storage.Files;

namespace Lutra.Standby;

/// <summary>
/// What a node must know after a restart even if the source does not answer: when its copy was last current, the source's size then, and
/// the members' own addresses. The file has one line for each. It is only a hint, so a node does without it. Thread-safe.
/// </summary>
internal sealed class SourceNotes
{
    private readonly Lock gate = new();
    private bool hasWarned;

    /// <summary>The client URLs that the members advertise.</summary>
    public IReadOnlyList<string> Urls { get; set; } = [];

    /// <summary>What the source had in use when the copy was last current; 0 if that is unknown.</summary>
    public long SizeBytes { get; set; }

    public void Load(FollowContext context) => Use(context, path =>
    {
        if (!File.Exists(path) || File.ReadAllLines(path) is not [var first, var second, .. var urls])
            return;
        (Urls, SizeBytes) = (urls, long.TryParse(second, CultureInfo.InvariantCulture, out var size) ? size : 0);
        if (DateTimeOffset.TryParse(first, CultureInfo.InvariantCulture, out var time))
            context.Status.AssumeCurrentAt(time);
    });

    public void Save(FollowContext context) => Use(context, path =>
    {
        var time = context.Status.CurrentAt?.ToString("O", CultureInfo.InvariantCulture);
        string?[] lines = [time, SizeBytes.ToString(CultureInfo.InvariantCulture), .. Urls];
        FileReplacement.WriteText(path, string.Concat(lines.Select(line => $"{line}\n")));
    });

    private void Use(FollowContext context, Action<string> action)
    {
        var options = context.Node.Options;
        lock (gate)
        {
            try
            {
                if (!options.InMemory)
                    action(Path.Combine(options.Directory, Label.Parse(options.Label).Text, "source-notes"));
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                if (!hasWarned)
                    context.Warn($"Cannot keep the lag and the addresses of the source's members across a restart: {failure.Message}");
                hasWarned = true;
            }
        }
    }
}
