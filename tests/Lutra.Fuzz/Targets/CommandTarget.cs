using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Tests.Model;

namespace Lutra.Fuzz.Targets;

/// <summary>A command of the log with its envelope, as peers forward it. Written again, it must read as the same.</summary>
internal sealed class CommandTarget : FuzzTarget
{
    public override string Name => "command";

    public override byte[] Example(Random random)
    {
        var draw = new RandomCommands(random);
        var key = draw.IdempotencyKey();
        var caller = random.Next(4) == 0 ? new AuthDraw(random).Identity() : default;
        var envelope = new CommandEnvelope(new ProposalId(7, (ulong)random.Next()), 1_000_000, key, caller);
        var command = random.Next(4) == 0 ? new AuthDraw(random).Command() : draw.Command();
        return CommandCodec.Encode(envelope, command, KeyspaceLimits.FeatureLevel, out _);
    }

    public override void Parse(byte[] input)
    {
        var (envelope, command) = CommandCodec.Decode(input);
        CommandCodec.ReadProposal(input);
        CommandCodec.StampTime(input, 1);
        if (command is RetiredCommand || CommandRules.Check(envelope, command, KeyspaceLimits.OperationsMax) is not null)
            return;
        var written = CommandCodec.Encode(envelope, command);
        var again = CommandCodec.Decode(written);
        Require(CommandCodec.Encode(again.Envelope, again.Command).AsSpan().SequenceEqual(written), "a command that was read is written as another");
    }

    public override bool IsDeclared(Exception exception) => exception is FormatException;
}
