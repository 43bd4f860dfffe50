using Lutra.StateMachines;

namespace Lutra.Extensions.Tests.StateMachines;

public sealed class LogEvidenceTests
{
    private static readonly LogRecord Command = new("1"u8.ToArray());
    private static readonly LogRecord Invitation = new(Note: new(NoteKind.Invitation, 0));
    private static readonly LogRecord InDoubt = new(Note: new(NoteKind.InDoubt, (long)WriterDoubt.Refuted));

    private readonly LogEvidence canary = new("canary", new OwnExceptions(), headPosition: 0);
    private long position;

    [Fact]
    public void A_contested_copy_follows_only_the_invitation_of_a_far_heavier_writer()
    {
        Append("main", [.. Enumerable.Repeat(Command, 100)]);
        Append("canary", Command);
        Append("other canary", Invitation);
        Assert.Equal(position, canary.Weigh().InvitedAt);

        Append("main", InDoubt);
        Assert.Equal(0, canary.Weigh().InvitedAt);

        Append("main", Invitation, InDoubt);
        Assert.Equal(position, canary.Weigh().InvitedAt);
    }

    private void Append(string writer, params List<LogRecord> records)
    {
        position++;
        canary.Add(new AppliedBatch(writer, position, new Revision(position), records, []));
    }
}
