using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Store;
using Lutra.Node.Tests.Upgrades;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Tests.Maintenance;

/// <summary>A revert to revision 3 has begun at revision 5, and has written revision 6. Others have written up to revision 8.</summary>
public sealed class UnfinishedRevertsTests : IDisposable
{
    private static readonly RevertId Revert = new(Revision: 3, RangeHash: 1);
    private static readonly WriteCommand Write = new(new PutOperation("key"u8.ToArray(), "value"u8.ToArray()));

    private readonly KeyspaceStore keyspace = EmptyKeyspace.Open();

    public UnfinishedRevertsTests() => Apply(
        new SetFeatureLevelCommand(8), Write, Write, Write, Write, new RevertProgressCommand(Revert, IsFinished: false),
        Write with { IsRevert = true }, Write, Write);

    public void Dispose() => keyspace.Dispose();

    [Theory]
    [InlineData(3, 3)]
    [InlineData(4, 0)]
    [InlineData(6, 0)]
    [InlineData(7, 7)]
    public void An_automatic_compaction_takes_what_it_needs_only_together_with_later_history(long asked, long compacted)
    {
        Apply(new CompactCommand(new(asked), CompactionCause.SizeLimit), new CompactCommand(new(asked), CompactionCause.LackOfRoom));
        Assert.Equal(compacted, keyspace.CompactRevision.Value);
    }

    [Fact]
    public void Only_its_own_end_releases_the_history()
    {
        var (other, cut) = (Revert with { RangeHash = 2 }, new CompactCommand(new(5), CompactionCause.LackOfRoom));
        Apply(new RevertProgressCommand(other, IsFinished: false), new RevertProgressCommand(other, IsFinished: true), cut);
        Assert.Equal(0, keyspace.CompactRevision.Value);
        Apply(new RevertProgressCommand(Revert, IsFinished: true), cut);
        Assert.Equal(5, keyspace.CompactRevision.Value);
    }

    [Fact]
    public void A_requested_compaction_gives_it_up_and_it_cannot_begin_again()
    {
        Apply(new CompactCommand(new(4)), new RevertProgressCommand(Revert, IsFinished: false));
        Assert.Equal(4, keyspace.CompactRevision.Value);
        Assert.Empty(keyspace.Reverts.Ids);
    }

    [Fact]
    public void The_record_has_these_bytes()
    {
        var bytes = new ByteWriter();
        keyspace.Reverts.Write(bytes);
        Assert.Equal("06" + "01" + "03" + "0100000000000000", Convert.ToHexStringLower(bytes.Written));
        Assert.Equal([Revert], StateRecord.Read(StateBytes()).Reverts.Ids);

        ReadOnlyMemory<byte> StateBytes()
        {
            bytes.Clear();
            (StateRecord.Initial with { Reverts = keyspace.Reverts }).Write(bytes);
            return bytes.WrittenMemory;
        }
    }

    private void Apply(params Command[] commands)
    {
        foreach (var payload in commands.Select(command => CommandCodec.Encode(default, command)))
        {
            keyspace.Apply(new Entry(keyspace.Applied.Index.Next, new Term(1), EntryKind.Command, payload), true);
            keyspace.Publish();
        }
    }
}
