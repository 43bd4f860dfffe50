using System.Text.Json.Serialization;

namespace Lutra.Extensions.Tests.StateMachines;

/// <summary>Remembers its commands in order, so that a lost, repeated or reordered one shows. Some commands misbehave.</summary>
internal class Journal : IStateMachine<string, int>
{
    public List<string> Entries { get; set; } = [];

    public virtual int Apply(string command, CommandContext context)
    {
        Entries.Add(command switch
        {
            "random" => $"{Guid.NewGuid()}",
            "context" => $"{context.Time:u} {context.Version}",
            _ => command,
        });
        return command == "throw" ? throw new FormatException("The command failed.") : Entries.Count;
    }
}

/// <summary>The next release of <see cref="Journal"/>.</summary>
internal sealed class LaterJournal : Journal
{
    public int Letters { get; set; }

    public override int Apply(string command, CommandContext context)
    {
        if (context.Version >= 2)
            Letters += command.Length;
        return base.Apply(command, context);
    }
}

[JsonSerializable(typeof(Journal)), JsonSerializable(typeof(string))]
internal sealed partial class JournalJson : JsonSerializerContext;
