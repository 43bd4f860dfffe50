using System.Text;
using System.Text.RegularExpressions;
using Lutra.Abstractions.History;

namespace Lutra.Abstractions.Keys;

/// <summary>
/// Recognizes the keys of state machines (docs/formats.md). Their revisions are the order of the log, so writing them back would stop
/// every copy.
/// </summary>
internal static partial class StateMachineKeys
{
    /// <summary>Refuses the steps of a page that belong to a state machine, with an action that clients of all releases know.</summary>
    public static RevertStep[] LeaveOut(IEnumerable<RevertStep> page)
    {
        var named = page.Select(step => (Step: step, Name: Name().Match(Encoding.UTF8.GetString(step.Difference.Key.Span)))).ToList();

        // Any application may have a key "log/head" or "log/tail", so those need evidence: their value, or another key of the page.
        var prefixes = named.Where(key => key.Name.Success)
            .Where(key => !key.Name.Groups["end"].Success || IsEnd(key.Step.Difference.Before) || IsEnd(key.Step.Difference.After))
            .Select(key => key.Name.Groups["prefix"].Value).ToHashSet();
        return
        [
            .. named.Select(key => prefixes.TryGetValue(key.Name.Groups["prefix"].Value, out var prefix)
                ? key.Step with { Action = UndoAction.ChangedSince, StateMachine = prefix }
                : key.Step),
        ];
    }

    /// <summary>Whether a key is one of a state machine. The tail of an empty log is empty.</summary>
    public static bool Contains(KeyValue key) => Name().Match(Encoding.UTF8.GetString(key.Key.Span)) is { Success: true } name
        ? !name.Groups["end"].Success || key.Value.IsEmpty || IsEnd(key)
        : key.Key.Span.EndsWith("/enums"u8) && key.Value.Span.StartsWith("{\"enums\":"u8);

    /// <param name="prefixes">Those of the state machines that earlier keys have shown. It adds the key's own.</param>
    public static bool IsPart(KeyValue key, ISet<string> prefixes)
    {
        if (Name().Match(Encoding.UTF8.GetString(key.Key.Span)) is not { Success: true, Groups: var name })
            return false;
        if (!name["end"].Success || IsEnd(key))
            prefixes.Add(name["prefix"].Value);
        return prefixes.Contains(name["prefix"].Value);
    }

    /// <summary>Whether the value is that of a log's head or tail.</summary>
    public static bool IsEnd(KeyValue? key) =>
        key is { Value.Length: < 1024 } && EndValue().IsMatch(Encoding.UTF8.GetString(key.Value.Span));

    [GeneratedRegex(
        @"^(?<prefix>.*/)(log/(?<end>head|tail)|log/batches/[0-9]{10}/[0-9a-f]{32}-[0-9]+|snapshots/[0-9]+-[0-9a-f]{32}/[0-9]{5})\z",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Name();

    [GeneratedRegex("""^[0-9a-f]{32}-[0-9]+\z|^\{"generation":.*"state_bytes":""")]
    private static partial Regex EndValue();
}
