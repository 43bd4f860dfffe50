using System.IO.Compression;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Tests.Following;

public sealed class RaisedSourceTests
{
    // Saved by etcd 3.5.30 and compressed with gzip: put a 1, put b 2, restore with --bump-revision 1000 --mark-compacted, put c 3.
    private const string Snapshot = """
        H4sIAAAAAAACA+2ZTWgTQRTHs7ut/aDUpErNRVrmqKXNd5qAILQgiAWtVrClhO1mQhb3o2Y3oVJ6Uo+C3gRBBPEiXjyIXqQe1YMHb9ar0IPtyZMo6GzzGjfRNi3WEuj/
        By8z/503szNvZwNvJxCo0kbl+krPuuxVglUtB+r5SbSTPkbl1xuvPr892nMnAAAAAAAAAAAAgJZD+sf8v5/KD5n3H19PhK4hogAAAAAAAAAAQOsh18ru2veAh8K8/H6Q
        9HP6PjBOel1Yl6/9kFSvB8RPhyjHSF8RP4oo35Hul+vHPylX/V+SXhH6sK/9m1y9f1gI1VBLZrPFqGW3uLWPVKt73zh6hHVSn0le0R3dtqhZ2rhmG9zZyQ2nHF5q6qgZ
        ZcflpZ1OrpeeBHW7LO4gphcfTg5HrvLrW4/SVqufFhaiZXpMNOhp0pvMkO71DZfbrHVLalAOy4PSCSlKlxRf41xQCSteY4zavuTqJ6as+by14FpHeK3D848bXHV4s9iZ
        3JzbNsT1sfNsQdgoz/BIUkvGoqlEKpPILzI9z7LRSCydSiXT6UQ8E49l0slEPD3E5jkvTU2ec1h2hhVddz47MmLYmmoUbcfNxuKjETY7xCzV5CzL8ryglg2XDTHN0Lnl
        btMvnWGzSzT9XImbdoXnm6/WVbf2aa/Vz9PLmCC9REvvJH1LWJ/vId8TdsSnn9LL7flrtlW46KouX2QVW+w3bz1/C5QIgtjxdk48tooIRUE1HL4kOju62KWWm9OtPF+g
        8dsLuqU7RZ4fs815VXPFO/bH7nA00V42tvUR0zEbQgQAAAAAAADYHco+5v/3Sa9K9eP/IP+7pG825P+PkP/vMv9XavVIQ75/qkGfbcj/9yjf/18J/YV9SOgPaqYu7X2m
        LuEPFgAAAAAAgBaibR/zf5z/4/z/tzfO/w/EVwWc/wMAAAAAANAyRIuhyUtnbvd1HX8wPbA8vqw8eTay+Ob7i9XHpU+BhZWZX9fA/30gUAAA
        """;

    [Fact]
    public void The_hash_has_the_empty_record_of_a_restored_etcd_as_long_as_the_revision_is_the_sources()
    {
        const uint HashOfEtcd = 3314200544;
        using var packed = new GZipStream(new MemoryStream(Convert.FromBase64String(Snapshot)), CompressionMode.Decompress);
        using var bytes = new MemoryStream();
        packed.CopyTo(bytes);
        using var follower = new Follower();
        follower.Copy(bytes.ToArray());
        follower.Fixture.Flush();
        follower.Fixture.ReopenTables();
        Assert.Equal(HashOfEtcd, Hash(follower, revision: 0));

        follower.Do(new ComparedCommand(new SourceComparison(ComparisonOutcome.Equal, 1004, HashOfEtcd, default)));
        follower.Do(new TakeoverCommand(TakeoverAction.Begin));
        follower.Do(new PromoteCommand(follower.Session, follower.State.Fence, 1004));
        follower.Fixture.Put("d");
        Assert.Equal(HashOfEtcd, Hash(follower, revision: 1004));

        using var standby = new Follower();
        standby.Copy(follower.Fixture);
        Assert.Equal(Hash(follower, revision: 0), Hash(standby, revision: 0));
    }

    private static uint Hash(Follower follower, long revision)
    {
        using var view = follower.Fixture.Store.Pin();
        return view.HashOfRevisions(new Revision(revision));
    }
}
