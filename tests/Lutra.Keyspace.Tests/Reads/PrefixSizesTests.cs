using System.Text;

namespace Lutra.Keyspace.Tests;

/// <summary>The estimate of which prefixes take the most space.</summary>
public sealed class PrefixSizesTests
{
    private const int Values = 400;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_largest_prefixes_come_first_with_their_share(bool isFlushed)
    {
        using var fixture = isFlushed ? new KeyspaceFixture(KeyspaceFixture.Small) : new KeyspaceFixture();
        for (var key = 0; key < Values; key++)
        {
            fixture.Put($"/apps/mail/{key}", new string('x', 3000));
            fixture.Put($"/apps/news/{key}", new string('x', 1000));
            fixture.Put($"no-prefix-{key}", "");
        }

        using var view = fixture.Store.Pin();
        var sizes = view.SizesOf([KeyRange.All]);
        var found = sizes.Largest(withKeys: false, 5).ToArray();
        Assert.Equal(["/apps/mail/", "/apps/news/"], found.Select(one => Encoding.UTF8.GetString(one.Name.Span)));
        Assert.InRange(found[0].Usage.Bytes / sizes.Total.Bytes, 0.65, 0.85);
        Assert.InRange(found[1].Usage.Bytes / sizes.Total.Bytes, 0.15, 0.35);
        Assert.Single(sizes.Largest(withKeys: false, 1));
    }

    [Fact]
    public void An_empty_store_has_none()
    {
        using var fixture = new KeyspaceFixture();
        using var view = fixture.Store.Pin();
        Assert.Empty(view.SizesOf([KeyRange.All]).Largest(withKeys: false, 5));
    }
}
