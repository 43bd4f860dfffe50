using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Output;
using Lutra.Client;
using AlarmAction = Lutra.Protocol.Etcd.AlarmRequest.Types.AlarmAction;

namespace Lutra.Cli.Commands.Alarms;

/// <summary>Base of the commands of <c>lutra alarm</c>, which exist only in etcd's API.</summary>
internal abstract class AlarmCommand : ClientCommand
{
    protected AlarmCommand(string name, string description)
        : base(name, description) => HasNoTransport();

    public static Command Create() => new("alarm", "Lists and clears the alarms that stop writes")
    {
        new AlarmListCommand(),
        new AlarmClearCommand(),
    };

    protected static void Print(ResultWriter writer, Alarm[] alarms)
    {
        string[][] rows = [.. alarms.Select(alarm => new[] { alarm.Kind.ToString().ToUpperInvariant(), $"{alarm.Member:x16}" })];
        if (writer.IsJson)
            ResultWriter.Json(new JsonArray([.. rows.Select(row => new JsonObject { ["alarm"] = row[0], ["member_id"] = row[1] })]));
        else if (rows.Length > 0)
            writer.Rows(["alarm", "member"], rows);
    }
}

internal sealed class AlarmListCommand() : AlarmCommand("list", "Lists the active alarms")
{
    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var alarms = await ((LutraClient)client).AlarmAsync(AlarmAction.Get, default, cancellationToken);
        Print(writer, alarms);
        if (alarms.Length == 0)
            ErrorOutput.Hint("No alarm is active.");
        return ExitCode.Ok;
    }
}

internal sealed class AlarmClearCommand : AlarmCommand
{
    private readonly Confirmation confirmation = new("Print the alarms", "Clear the alarm CORRUPT without confirmation");

    public AlarmClearCommand()
        : base("clear", "Clears all alarms, and prints those that it cleared")
    {
        Aliases.Add("disarm");
        confirmation.AddTo(this);
    }

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var cluster = (LutraClient)client;
        var alarms = await cluster.AlarmAsync(AlarmAction.Get, default, cancellationToken);
        if (confirmation.IsDryRun(parsed))
        {
            Print(writer, [.. alarms]);
            return ExitCode.Ok;
        }

        if (alarms.Any(alarm => alarm.Kind == AlarmKind.Corrupt) && !confirmation.IsGiven(parsed))
        {
            ErrorOutput.Note("a standby that takes over raises CORRUPT in its source. If you clear that, both clusters accept writes.");
            if (!await Confirmation.AskAsync("Clear the alarm CORRUPT?", cancellationToken))
                return ExitCode.Error;
        }

        foreach (var alarm in alarms)
            await cluster.AlarmAsync(AlarmAction.Deactivate, alarm, cancellationToken);
        var left = await cluster.AlarmAsync(AlarmAction.Get, default, cancellationToken);
        Print(writer, [.. alarms.Except(left)]);
        if (left.Length > 0)
        {
            ErrorOutput.Write("An alarm is still active. That of a full disk or quota ends when there is space again. See: lutra doctor");
            return ExitCode.Error;
        }

        ErrorOutput.Hint(alarms.Length == 0 ? "No alarm is active." : $"Cleared {Plural.Of(alarms.Length, "alarm")}.");
        return ExitCode.Ok;
    }
}
