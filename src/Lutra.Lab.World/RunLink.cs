using System.Globalization;

namespace Lutra.Lab.World;

/// <summary>
/// A run as the fragment of a URL: <c>seed=7&amp;at=420&amp;do=120.kill.3,200.put.1.x=1</c>. An invalid link is refused as a whole.
/// </summary>
public static class RunLink
{
    public const int LengthMax = 16_000;

    public static string Write(Run run)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"seed={run.Seed}&at={run.Now}");
        var due = run.Actions.Where(action => action.Time <= run.Now).Select(Write).ToList();
        return due.Count == 0 ? text : $"{text}&do={string.Join(',', due)}";
    }

    /// <returns>The run at the step that the link names; null if the text is not such a link.</returns>
    public static Run? Read(string text)
    {
        if (text.Length > LengthMax)
            return null;
        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var field in text.Split('&'))
        {
            if (field.Split('=', 2) is not [var name, var value] || !fields.TryAdd(name, value))
                return null;
        }

        if (Number(fields.GetValueOrDefault("seed"), Run.SeedMax) is not { } seed)
            return null;
        if (Number(fields.GetValueOrDefault("at", "0"), Run.StepsMax) is not { } at)
            return null;
        var actions = new List<TimedAction>();
        foreach (var word in fields.GetValueOrDefault("do", "").Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            if (ReadAction(word) is not { } action || actions.Count == Run.ActionsMax)
                return null;
            if (actions.Count > 0 && action.Time < actions[^1].Time)
                return null;
            actions.Add(action);
        }

        var run = new Run(seed, actions);
        run.GoTo(at);
        return run;
    }

    private static string Write(TimedAction timed)
    {
        var action = timed.Action switch
        {
            Kill kill => $"kill.{kill.Node}",
            Start start => $"start.{start.Node}",
            SetLine line => $"{Name(line.State)}.{line.One}{line.Other}",
            Split split => $"split.{string.Concat(split.Side)}",
            Heal => "heal",
            Put put => $"put.{put.Node}.{Uri.EscapeDataString(put.Text)}",
            TimeOut timeOut => $"timeout.{timeOut.Node}",
            HandOver handOver => $"lead.{handOver.Node}",
            ChangeVoters change => $"voters.{string.Concat(change.Voters)}",
        };
        return $"{timed.Time.ToString(CultureInfo.InvariantCulture)}.{action}";
    }

    private static TimedAction? ReadAction(string word)
    {
        var parts = word.Split('.', 4);
        if (Number(parts[0], Run.StepsMax) is not { } time)
            return null;
        UserAction? action = parts[1..] switch
        {
            ["kill", var node] when Nodes(node) is [var number] => new Kill(number),
            ["start", var node] when Nodes(node) is [var number] => new Start(number),
            ["line", var ends] when Nodes(ends) is [var one, var other] => new SetLine(one, other, LineState.Normal),
            ["slow", var ends] when Nodes(ends) is [var one, var other] => new SetLine(one, other, LineState.Slow),
            ["cut", var ends] when Nodes(ends) is [var one, var other] => new SetLine(one, other, LineState.Cut),
            ["split", var side] when Nodes(side) is { Count: > 0 } numbers => new Split(numbers),
            ["heal"] => new Heal(),
            ["put", "0", var text] when Text(text) is { } plain => new Put(Put.ToLeader, plain),
            ["put", var node, var text] when Nodes(node) is [var number] && Text(text) is { } plain => new Put(number, plain),
            ["timeout", var node] when Nodes(node) is [var number] => new TimeOut(number),
            ["lead", var node] when Nodes(node) is [var number] => new HandOver(number),
            ["voters", var voters] when Nodes(voters) is { Count: > 0 } numbers => new ChangeVoters(numbers),
            _ => null,
        };
        return action is null ? null : new TimedAction(time, action);
    }

    private static string Name(LineState state) => state switch
    {
        LineState.Cut => "cut",
        LineState.Slow => "slow",
        _ => "line",
    };

    /// <summary>Different nodes, one digit each; null if the text is anything else.</summary>
    private static IReadOnlyList<int>? Nodes(string digits) =>
        digits.Length <= Cluster.NodeCount && digits.All(digit => digit is >= '1' and <= '5') && digits.Distinct().Count() == digits.Length
            ? [.. digits.Select(digit => digit - '0')]
            : null;

    private static string? Text(string escaped) =>
        Uri.UnescapeDataString(escaped) is { Length: > 0 and <= Put.TextLengthMax } text ? text : null;

    private static int? Number(string? digits, int max) =>
        int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max ? number : null;
}
