using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using static Lutra.Keyspace.Tests.Auth.AuthFixture;

namespace Lutra.Keyspace.Tests.Auth;

public sealed class IssuerTests : IDisposable
{
    private static readonly Issuer Ci = new("ci", new("https://ci.example", "lutra"),
    [
        new(BindingKind.Subject, "web", ["a"]), new(BindingKind.SubjectPrefix, "shop:", ["b"]), new(BindingKind.Group, "ops", ["root"]),
    ]);

    private readonly KeyspaceFixture fixture = new(KeyspaceFixture.MergesAlways);

    public IssuerTests()
    {
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.IssuersFeatureLevel));
        fixture.AddRole("a", Both("a"));
        fixture.AddRole("b", Both("b"));
        fixture.Enable();
        fixture.Change(Nothing with { Issuers = [("ci", Ci)] });
    }

    private ReplaceAccountsCommand Nothing => new(fixture.Store.Auth.Revision, [], [], []);

    [Theory]
    [InlineData("ci", "web", "dev", "a")]
    [InlineData("ci", "web2", "dev", "")]
    [InlineData("ci", "shop:web", "dev", "b")]
    [InlineData("ci", "ops", "web", "")]
    [InlineData("ci", "anyone", "ops", "abc")]
    [InlineData("other", "web", "ops", "")]
    public void An_identity_has_the_roles_of_its_bindings(string issuer, string subject, string group, string writable)
    {
        var caller = Caller.External(issuer, subject, ["z", group, "a"])!.Value;
        Assert.Equal(writable, Writable(caller));
        Assert.Equal(writable.Length > 0, fixture.DoAs(caller, new GrantLeaseCommand(1, 60)).Refusal is null);
    }

    [Fact]
    public void The_log_has_only_bound_groups_and_history_has_the_name()
    {
        var caller = fixture.Store.Auth.WithBoundGroups(Caller.External("ci", "web", ["dev", "ops", "web"])!.Value);
        Assert.Equal("abc", Writable(caller));
        Assert.Equal(Caller.External("ci", "web", ["ops"]), CommandCodec.Decode(fixture.Log[^1].Payload).Envelope.Caller);
        using var view = fixture.Store.Pin();
        Assert.Equal("ci:web", view.NewestStamp?.User);
    }

    [Fact]
    public void Bindings_are_durable_and_lose_a_deleted_role_for_good()
    {
        fixture.Change(new DeleteRoleCommand("a"));
        fixture.AddRole("a", Both("a"));
        fixture.Merge();
        fixture.ReopenTables();
        Assert.Equal("", Writable(Caller.External("ci", "web", [])!.Value));
        var shop = Caller.External("ci", "shop:web", [])!.Value;
        Assert.Equal("b", Writable(shop));

        fixture.Change(Nothing with { Issuers = [("ci", null)] });
        Assert.Equal("", Writable(shop));
        fixture.Merge();
        fixture.Merge();
        Assert.DoesNotContain(fixture.TableEntries(), entry => entry.Key[0] == TableKeys.Issuers);
    }

    [Theory]
    [InlineData(null, "g", 6, "01" + "0175" + "0161" + "00000000" + "0167" + "00")]
    [InlineData(null, "/g", 7, "01" + "0175" + "0161" + "00000000" + "022F67" + "00")]
    [InlineData("s", null, 7, "03" + "0175" + "0161" + "00000000" + "00" + "0173" + "00")]
    public void Claims_are_durable_and_only_new_ones_need_feature_level_7(string? subject, string? groups, int level, string record)
    {
        var settings = new IssuerSettings("u", "a", GroupsClaim: groups, SubjectClaim: subject);
        fixture.Do(new SetFeatureLevelCommand((uint)level));
        fixture.Change(Nothing with { Issuers = [("ci", new("ci", settings, []))] });
        Assert.Equal(level, fixture.Log[^1].Payload.Span[2]);
        Assert.EndsWith(record, Convert.ToHexString(fixture.Log[^1].Payload.Span), StringComparison.Ordinal);

        fixture.Merge();
        fixture.ReopenTables();
        Assert.Equal(settings, fixture.Store.Auth.Issuers["ci"].Settings);
    }

    [Fact]
    public void No_user_has_the_name_of_an_identity()
    {
        Assert.Equal(LutraError.InvalidArgument, Error(new AddUserCommand("ci:web", "", NoPassword: true)));
        fixture.AddUser("system:node", "root");
        Assert.Equal("", Writable(Caller.External("system", "node", [])!.Value));
        Assert.Equal(LutraError.InvalidArgument, Error(Nothing with { Issuers = [("system", Ci with { Name = "system" })] }));
    }

    [Fact]
    public void A_refused_replacement_changes_nothing()
    {
        var (before, root) = (fixture.Store.Auth, fixture.Store.Auth.Users["root"]);
        var valid = Nothing with { Roles = [("new", new("new", []))] };
        Assert.Equal(LutraError.AuthChangeRefused, Error(valid with { AuthRevision = before.Revision - 1 }));
        Assert.Equal(LutraError.AuthChangeRefused, Error(valid with { Users = [("root", null)] }));
        Assert.Equal(LutraError.AuthChangeRefused, Error(valid with { Users = [("root", root with { Roles = ["a"] })] }));
        Assert.Equal(LutraError.AuthChangeRefused, Error(valid with { Users = [("root", root with { PasswordHash = "" })] }));
        Assert.Equal(LutraError.InvalidArgument, Error(valid with { Roles = valid.Roles.Add(("a", null)) }));
        Assert.Same(before, fixture.Store.Auth);
        using var view = fixture.Store.Pin();
        Assert.Equal(["a", "b"], view.Auth.Roles.Keys);
    }

    [Fact]
    public void The_auth_revision_counts_each_change_so_that_a_standby_notices_a_password()
    {
        var before = fixture.Store.Auth;
        var root = before.Users["root"] with { PasswordHash = Hash.Replace('C', 'D'), Roles = ["c", "root"] };
        fixture.Change(Nothing with { Users = [("root", root)], Roles = [("c", new("c", [Read("c"), Read("d")]))] });
        Assert.Equal(before.Revision + 5, fixture.Store.Auth.Revision);
    }

    public void Dispose() => fixture.Dispose();

    private LutraError? Error(AuthCommand command) => ErrorOf(fixture.DoAs(Caller.Inside, command));

    private string Writable(Caller caller) =>
        string.Concat("abc".Where(key => fixture.DoAs(caller, new WriteCommand(Text.Put($"{key}"))).Refusal is null));
}
