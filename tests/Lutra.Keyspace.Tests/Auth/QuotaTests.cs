using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Tests.Auth;

public sealed class QuotaTests : IDisposable
{
    private readonly KeyspaceFixture fixture = new(KeyspaceFixture.MergesAlways);

    public QuotaTests()
    {
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.QuotasFeatureLevel));
        fixture.Change(Set("a/", 300));
    }

    public void Dispose() => fixture.Dispose();

    [Fact]
    public void A_quota_needs_level_7_and_outlasts_other_changes_and_merges_until_it_is_deleted()
    {
        var entry = Convert.ToHexStringLower(fixture.Log[^1].Payload.Span);
        Assert.StartsWith("01090700", entry, StringComparison.Ordinal);
        Assert.EndsWith("0f" + "01" + "000000" + "01" + "02612f" + "03" + "01ac02", entry, StringComparison.Ordinal);

        fixture.AddRole("r");
        fixture.Change(new DeleteRoleCommand("r"));
        fixture.Enable();
        fixture.Change(new DisableAuthCommand());
        Assert.Single(fixture.Store.Auth.Quotas);
        fixture.Merge();
        fixture.ReopenTables();
        Assert.Equal(new PrefixQuota("a/", 300), Assert.Single(fixture.Store.Auth.Quotas.Values));

        fixture.Change(Set("a/", null));
        fixture.Merge();
        fixture.Merge();
        Assert.DoesNotContain(fixture.TableEntries(), stored => stored.Key[0] == TableKeys.Quotas);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("a/b")]
    public void Quotas_cannot_overlap(string prefix)
    {
        Assert.Contains("overlap", fixture.DoAs(Caller.Inside, Set(prefix, 1)).Refusal?.Message, StringComparison.Ordinal);
        Assert.Single(fixture.Store.Auth.Quotas);
    }

    private ReplaceAccountsCommand Set(string prefix, long? bytes) =>
        new(fixture.Store.Auth.Revision, [], [], []) { Quotas = [(prefix, bytes is { } limit ? new(prefix, limit) : null)] };
}
