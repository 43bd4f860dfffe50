using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Views;
using Lutra.Storage.Bytes;
using Lutra.Storage.Scheduling;

namespace Lutra.Keyspace.Tests;

public sealed class PieceHasherTests : IDisposable
{
    private const int Keys = 9;

    private readonly KeyspaceFixture fixture = new(KeyspaceFixture.MergesAlways);

    // So little that no merge is worth it.
    private readonly KeyspaceFixture other = new(seed: 2);

    [Theory]
    [InlineData(1)]
    [InlineData(300)]
    [InlineData(1_000_000)]
    public void S08_nodes_have_the_same_hashes_whatever_they_have_merged(long pieceBytes)
    {
        var random = new Random(Seeded.Seed(1));
        var piecesMax = 0;
        for (var change = 1; change < 400; change++)
        {
            var key = $"k{random.Next(Keys)}";
            if (random.Next(4) == 0)
                fixture.Delete(key);
            else
                fixture.Put(key, new string('v', change));
            if (random.Next(30) == 0)
                fixture.Compact(random.NextInt64(fixture.Store.CompactRevision.Value + 1, fixture.Store.Revision.Value + 1));
            if (random.Next(30) > 0)
                continue;
            fixture.Merge();
            other.Follow(fixture, () => false);
            // The other is ahead, and has not compacted more.
            var pieces = Walk(fixture, pieceBytes);
            fixture.Put("ahead", "x");
            other.Follow(fixture, () => true);
            Assert.All(pieces, piece => Assert.Equal(piece.Hash, HashOf(other, piece.Piece)));
            piecesMax = Math.Max(piecesMax, pieces.Count);
        }

        Assert.Equal(pieceBytes < 100_000, piecesMax > 1);
        Assert.True(other.TableEntries().Count > fixture.TableEntries().Count, "The merges left nothing out.");
    }

    [Fact]
    public void S08_one_changed_version_is_in_one_piece_and_changes_its_hash()
    {
        for (var change = 0; change < 60; change++)
            fixture.Put($"k{change % Keys}", $"value {change}");
        other.Follow(fixture, () => true);
        var value = new ByteWriter();
        KeyVersion.WritePut(value, 0, createRevision: 7, version: 6, lease: 0, EncodedValue.Plain("another value"u8.ToArray()));
        using (var view = other.Tables.Pin())
        {
            Assert.True(view.TryGet("\x10k5"u8, ulong.MaxValue, out var newest, out _));
            other.Tables.Put("\x10k5"u8, newest, value.Written);
        }

        other.Tables.Publish(other.Tables.Applied);
        var pieces = Walk(fixture, pieceBytes: 200);
        Assert.True(pieces.Count > 5);
        Assert.Single(pieces, piece => piece.Hash != HashOf(other, piece.Piece));
    }

    [Fact]
    public void A_view_that_is_older_or_compacted_further_does_not_know_the_piece()
    {
        fixture.Put("a");
        other.Follow(fixture, () => true);
        fixture.Put("a");
        using (var newest = fixture.Store.Pin())
        using (var older = other.Store.Pin())
        {
            Assert.False(older.Knows(newest.HistoryFrom(HistoryPlace.Start)));
            Assert.True(newest.Knows(older.HistoryFrom(HistoryPlace.Start)));
        }

        other.Follow(fixture, () => true);
        fixture.Compact(2);
        using var compacted = fixture.Store.Pin();
        using var whole = other.Store.Pin();
        Assert.False(compacted.Knows(whole.HistoryFrom(HistoryPlace.Start)));
    }

    [Fact]
    public void A_piece_that_takes_more_than_allowed_is_not_whole()
    {
        for (var change = 0; change < 60; change++)
            fixture.Put($"k{change % Keys}", new string('v', 100));
        var view = fixture.Store.Pin();
        using var hasher = new PieceHasher(view, view.HistoryFrom(HistoryPlace.Start), readBytesMax: 500);
        while (hasher.Advance(1) == Work.Unfinished)
        {
            // In the shortest steps.
        }

        Assert.False(hasher.IsWhole);
    }

    public void Dispose()
    {
        fixture.Dispose();
        other.Dispose();
    }

    private static List<(HistoryPiece Piece, UInt128 Hash)> Walk(KeyspaceFixture of, long pieceBytes)
    {
        List<(HistoryPiece Piece, UInt128 Hash)> pieces = [];
        for (var next = HistoryPlace.Start; !next.Key.IsEmpty; next = pieces[^1].Piece.End)
        {
            var view = of.Store.Pin();
            using var hasher = new PieceHasher(view, view.HistoryFrom(next), pieceBytes);
            Assert.Equal(Work.Finished, hasher.Advance(long.MaxValue / 2));
            pieces.Add((hasher.Hashed, hasher.Hash));
        }

        return pieces;
    }

    private static UInt128 HashOf(KeyspaceFixture of, HistoryPiece piece)
    {
        var view = of.Store.Pin();
        Assert.True(view.Knows(piece));
        using var hasher = new PieceHasher(view, piece, long.MaxValue);
        Assert.Equal(Work.Finished, hasher.Advance(long.MaxValue / 2));
        Assert.True(hasher.IsWhole);
        return hasher.Hash;
    }
}
