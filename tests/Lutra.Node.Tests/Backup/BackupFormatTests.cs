using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;
using Lutra.Raft;
using Lutra.Simulation.Backup;

namespace Lutra.Node.Tests.Backup;

/// <summary>Version 1 of the format. These bytes were encoded from docs/formats.md, without Lutra's code.</summary>
public sealed class BackupFormatTests
{
    private const string EncryptedLog = "4C7574726142616B010000001600000007141282F6BBE86DA66B2FF62C8257DC1FEEDC3261C7CE3A2AD60001020304050607"
        + "08090A0BC8465C865E38C2AE355C9D8D6626D024";

    private const string PlainManifest = "4C7574726142616B0100000022000000100210C1000000000000000000000000000000020509000000000000000000000000"
        + "0000000334857DF4BCB06341C08922E16EBD56C3ED3B0FAD3516FA539FA585EA7F066D01";

    [Fact]
    public void An_encrypted_log_object_is_read()
    {
        var timeline = Holding("lutra-00000000000000c1-1-a28718e8/log/00000001/2345/0000000123456789-00001-3-1700000000000", EncryptedLog, new BackupKey("otter"u8));
        var log = Assert.Single(timeline.LogFrom(0));
        Assert.Equal((new BackupPoint(123_456_789, 3, 1_700_000_000_000), 1), (log.End, log.Count));
        var content = timeline.Read(log);
        var entry = Assert.Single(content.Entries);
        Assert.Equal((7, 3, new Term(2), EntryKind.Command, "6F6B"), ((int)content.Previous, content.Revision, entry.Term, entry.Kind, Convert.ToHexString(entry.Payload.Span)));
        Assert.Equal("94bafd5160a12f419b0d1f79e150c967", $"{content.Link:x32}");
    }

    [Fact]
    public void A_manifest_without_encryption_is_read()
    {
        var timeline = Holding("lutra-00000000000000c1-1/bases/0000000000000009-00000000000000ab-3-1700000000000-2", PlainManifest, key: null);
        var copy = Assert.Single(timeline.Bases());
        Assert.Equal(new BaseCopy(new BackupPoint(9, 3, 1_700_000_000_000), Writer: 0xab, Parts: 2), copy);
        Assert.Equal("parts/0000000000000009-00000000000000ab/00000001", copy.PartName(1));
        Assert.Equal(new BaseManifest(new ClusterId(0xc1), new Term(2), Entries: 5, Hash: 9), timeline.Read(copy));
    }

    private static Timeline Holding(string name, string hex, BackupKey? key)
    {
        var archive = new SimulatedDestination { Key = key, Objects = { [name] = Convert.FromHexString(hex) } }.Reader;
        return archive[Assert.Single(archive.Timelines())];
    }
}
