using System.Text;
using Lutra.Node.Backup.Format;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Fuzz.Targets;

/// <summary>An object of a backup: its name, a line break, and its content with or without the envelope.</summary>
internal sealed class BackupTarget : FuzzTarget
{
    public override string Name => "backup";

    public override byte[] Example(Random random)
    {
        var point = new BackupPoint(random.Next(5, int.MaxValue), random.Next(), random.NextInt64(1L << 42));
        var (log, copy) = (new LogObject(point, random.Next(4)), new BaseCopy(point, (ulong)random.NextInt64(), random.Next(1, 100)));
        var content = new ByteWriter();
        var name = random.Next(4) switch { 0 => copy.Name, 1 => copy.PartName(1), _ => log.Name };
        if (name == log.Name)
            new LogContent(1, [.. Enumerable.Repeat(new Entry(default, new Term(2), EntryKind.Command, new byte[random.Next(60)]), log.Count)], point.Revision).Write(content);
        else
            new BaseManifest(new ClusterId(1), new Term(2), random.Next(), 3).Write(content);
        var stored = random.Next(4) == 0 ? new ObjectEnvelope(key: null, random).Seal(name, content.Written).Span : content.Written;
        return [.. Encoding.ASCII.GetBytes($"{name}\n"), .. stored];
    }

    public override void Parse(byte[] input)
    {
        var end = Math.Max(0, Array.IndexOf(input, (byte)'\n'));
        var (name, content) = (Encoding.ASCII.GetString(input, 0, end), input[Math.Min(end + 1, input.Length)..]);
        if (content.AsSpan().StartsWith("LutraBak"u8))
            content = new ObjectEnvelope(key: null, new Random(0)).Open(name, content);
        if (LogObject.Parse(new BackupObject(name, 0)) is { } log)
        {
            var written = new ByteWriter();
            LogContent.Read(log, content).Write(written);
            Require(written.Written.SequenceEqual(content) && log.End.ToString().Length > 0, "a log object that was read is written as another");
        }
        else if (BaseCopy.Parse(name) is not null || BaseCopy.ParsePart(name) is not null)
        {
            BaseManifest.Read(content);
        }
    }

    public override bool IsDeclared(Exception exception) => exception is FormatException;
}
