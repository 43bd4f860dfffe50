using Lutra.Cli.Tests.BadInput;
using Lutra.Keyspace.Model;

namespace Lutra.Cli.Tests.Editing;

public sealed class AccessFileTests : IAsyncLifetime
{
    private const string Everything = """
        roles:
          - name: shop
            permissions:
              - {kind: readwrite, prefix: shop/}
              - {kind: read, all: true}
              - {kind: write, key_base64: /wA=}
              - {kind: write, from: a, to: c}
        users:
          - {name: alice, password_file: alice, roles: [shop]}
          - {name: "system:node", no_password: true}
        issuers:
          - {name: ci, url: "https://ci.example", audience: lutra, keys_file: /no/keys.json, subject_claim: email, groups_claim: /a/b}
          - {name: mesh, url: "spiffe://example.org"}
        bindings:
          - {issuer: ci, group: 010, roles: [shop]}
          - {issuer: mesh, subject_prefix: "spiffe://example.org/shop/", roles: [shop]}
        """;

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("lutra-access-");
    private ServedNode node = null!;
    private string user = "root:secret";

    public async ValueTask InitializeAsync()
    {
        node = await ServedNode.StartAsync();
        await WriteAsync("alice", "otter\n");
        foreach (var change in (AuthChange[])[new AddUser("root", "secret"), new GrantRole("root", "root"), new EnableAuth()])
            await node.Node.Users.ChangeAsync(change);
    }

    public async ValueTask DisposeAsync()
    {
        await node.DisposeAsync();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_file_is_previewed_and_written_once()
    {
        var preview = await ApplyAsync(0, Everything, "--dry-run");
        Assert.Contains("+ binding ci group=010 = roles [shop]", preview, StringComparison.Ordinal);
        Assert.DoesNotContain("$2", preview, StringComparison.Ordinal);
        Assert.Empty(node.Node.Auth.Roles);

        await ApplyAsync(0, Everything);
        var applied = node.Node.Auth;
        Assert.Contains("groups_claim=/a/b subject_claim=email", preview, StringComparison.Ordinal);
        await node.Node.Users.LoginAsync("alice", "otter");
        Assert.Equal("No changes; 7 unchanged.", await ApplyAsync(0, Everything, "--prune"));
        var exported = await RunAsync(0, "auth", "export");
        Assert.DoesNotContain("$2", exported, StringComparison.Ordinal);
        await ApplyAsync(0, exported, "--prune");
        await ApplyAsync(0, await RunAsync(0, "auth", "export", "-o", "json"), "--prune");
        Assert.Same(applied, node.Node.Auth);

        await WriteAsync("alice", "beaver");
        Assert.Contains("0 to create, 1 to change", await ApplyAsync(0, Everything), StringComparison.Ordinal);
        await node.Node.Users.LoginAsync("alice", "beaver");
    }

    [Fact]
    public async Task Only_pruning_deletes_and_an_export_brings_everything_back()
    {
        const string Little = "issuers: [{name: mesh, url: 'spiffe://example.org'}]";
        await ApplyAsync(0, Everything);
        await RunAsync(0, "user", "add", "system:other", "--no-password");
        var exported = await RunAsync(0, "auth", "export", "--with-hashes");
        Assert.Contains("system:other", exported, StringComparison.Ordinal);
        var kept = await ApplyAsync(0, Little, "--prune=false");
        Assert.Contains("only with --prune: role shop and 6 more", kept, StringComparison.Ordinal);
        Assert.Contains("7 to delete", await ApplyAsync(0, Little, "--prune"), StringComparison.Ordinal);
        Assert.Equal(["root"], node.Node.Auth.Users.Keys);
        await ApplyAsync(0, exported);
        Assert.Equal(exported, await RunAsync(0, "auth", "export", "--with-hashes"));
    }

    [Fact]
    public async Task A_user_whom_the_list_lacks_is_deleted_or_kept_only_on_request()
    {
        const string Fewer = "users: [{name: 'system:node', no_password: true}]";
        await ApplyAsync(0, Everything);
        Assert.Matches("lack 'user alice'.*--prune=false", await ApplyAsync(2, Fewer));
        await ApplyAsync(0, Fewer, "--prune=false");
        Assert.Contains("alice", node.Node.Auth.Users.Keys);
        await ApplyAsync(0, Fewer, "--prune");
        Assert.DoesNotContain("alice", node.Node.Auth.Users.Keys);
    }

    [Theory]
    [InlineData("roles: []", "role shop")]
    [InlineData("issuers: []", "issuer ci")]
    [InlineData("bindings: []", "binding ci")]
    public async Task So_is_whatever_else_gives_access(string list, string missing)
    {
        await ApplyAsync(0, Everything);
        Assert.Matches($"lack '{missing}.*--prune=false", await ApplyAsync(2, list));
        await ApplyAsync(0, list, "--prune=false");
    }

    [Fact]
    public async Task A_new_grant_names_a_folder_and_an_older_one_is_kept_and_exported_as_a_range()
    {
        const string Wide = "roles: [{name: web, permissions: [{kind: read, prefix: shop}]}]";
        Assert.Contains("write from: 'shop' and to: 'shoq'", await ApplyAsync(2, Wide), StringComparison.Ordinal);
        await ApplyAsync(0, Wide.Replace("prefix: shop", "from: 'shop', to: 'shoq'", StringComparison.Ordinal));
        Assert.StartsWith("No changes", await ApplyAsync(0, Wide), StringComparison.Ordinal);
        await ApplyAsync(2, Wide.Replace("read", "readwrite", StringComparison.Ordinal));

        var exported = await RunAsync(0, "auth", "export");
        await RunAsync(0, "role", "delete", "web");
        await ApplyAsync(0, exported);
        Assert.Equal(KeyRange.Prefix("shop"u8.ToArray()), Assert.Single(node.Node.Auth.Roles["web"].Permissions).Range);
    }

    [Fact]
    public async Task A_snapshot_has_everything()
    {
        await ApplyAsync(0, Everything);
        var (file, directory) = (Path.Combine(folder.FullName, "snapshot"), Path.Combine(folder.FullName, "restored"));
        var exported = await RunAsync(0, "auth", "export", "--with-hashes");
        await RunAsync(0, "snapshot", "save", file);
        Assert.Equal(0, (await CommandRun.OfAsync(["snapshot", "restore", file, "--dir", directory])).Exit);
        await using var original = node;
        node = await ServedNode.StartAsync(options => options with { Directory = directory });
        Assert.Equal(exported, await RunAsync(0, "auth", "export", "--with-hashes"));
    }

    [Fact]
    public async Task The_last_root_who_can_log_in_stays()
    {
        await ApplyAsync(1, "users: [{name: root}]");
        await ApplyAsync(1, "users: [{name: root, no_password: true, roles: [root]}]");
        await ApplyAsync(0, "users: [{name: alice, password_file: alice, roles: [root]}]");
        await node.Node.Users.ChangeAsync(new SetPassword("root", ""));
        user = "alice:otter";
        await ApplyAsync(1, "roles: [{name: r}]", "--prune");
        await ApplyAsync(0, "roles: [{name: r}]");
    }

    [Fact]
    public async Task An_invalid_file_is_explained_and_changes_nothing()
    {
        (string From, string To, string Message)[] mistakes =
        [
            ("permissions:", "permission:", "Line 3: unknown field"),
            ("name: alice, ", "", "Line 9: the field name is missing"),
            ("010, roles: [shop]", "010", "the field roles is missing"),
            ("to: c", "to: ", "Line 7: to must be a single value"),
            ("prefix: shop/", "prefix: ''", "or all: true"),
            ("all: true", "all: false", "or all: true"),
            ("all: true", "prefix: shop/", "two permissions"),
            ("from: a", "from: d", "Role shop: The range end"),
            ("name: shop", "name: other", "role shop of alice"),
            ("password_file: alice,", "", "needs exactly one"),
            ("password_file: alice", "password_file: none", "does not exist"),
            ("password_file:", "password_hash:", "not a valid bcrypt hash"),
            ("system:node", "alice", "listed twice"),
            ("system:node", "ci:node", "both a user"),
            ("audience: lutra,", "", "needs an audience"),
            ("keys_file: /no/keys.json", "keys_url: 'http://ci.invalid'", "https"),
            ("issuer: ci", "issuer: cd", "issuer cd"),
            ("group: 010", "subject_prefix: ''", "1 to 1024 bytes"),
            ("group: 010", "group: 010, beyond_folder: true", "only for a subject_prefix"),
            ("org/shop/", "com/", "begins with spiffe://example.org/"),
            (Everything, "", "The file is empty"),
        ];
        var before = node.Node.Auth;
        foreach (var (from, to, message) in mistakes)
        {
            var said = await ApplyAsync(2, Everything.Replace(from, to, StringComparison.Ordinal), "--prune");
            Assert.Contains(message, said, StringComparison.Ordinal);
        }

        Assert.Same(before, node.Node.Auth);
    }

    [Fact]
    public async Task A_new_grant_to_a_prefix_of_subjects_ends_in_a_separator()
    {
        var bare = Everything.Replace("org/shop/\"", "org/shop\"", StringComparison.Ordinal);
        Assert.Contains("beyond_folder: true", await ApplyAsync(2, bare), StringComparison.Ordinal);
        await ApplyAsync(0, bare.Replace("org/shop\"", "org/shop\", beyond_folder: true", StringComparison.Ordinal));
        await ApplyAsync(0, bare);
        await ApplyAsync(2, bare.Replace("org/shop\", roles: [shop", "org/shop\", roles: [shop, root", StringComparison.Ordinal));
        Assert.Contains("beyond_folder: true", await RunAsync(0, "auth", "export"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_changes_of_an_identity_can_be_reverted()
    {
        await ApplyAsync(0, Everything);
        await node.Node.PutAsync("shop/kept", "1");
        await node.Node.As(Caller.External("ci", "job", ["010"])!.Value).PutAsync("shop/wrong", "1");
        await RunAsync(0, "revert", "--prefix", "shop/", "--to", "1", "--by", "ci:job", "--yes");
        Assert.Equal("shop/kept", await RunAsync(0, "keys", "-o", "plain"));
    }

    [Fact]
    public async Task A_trust_domain_loses_its_bindings_but_not_its_issuer()
    {
        Assert.DoesNotContain("Warning", await ApplyAsync(0, Everything), StringComparison.Ordinal);
        var moved = await ApplyAsync(2, "issuers: [{name: mesh, url: 'spiffe://example.com'}]");
        Assert.Contains("Give the new url another name", moved, StringComparison.Ordinal);

        var removed = await ApplyAsync(0, "users: [{name: root, roles: [root]}]", "--prune");
        Assert.Contains("Warning: The issuer mesh is never deleted", removed, StringComparison.Ordinal);
        Assert.DoesNotContain("only with --prune", removed, StringComparison.Ordinal);
        Assert.Empty(Assert.Single(node.Node.Auth.Issuers.Values).Bindings);

        await ApplyAsync(0, "issuers: [{name: other, url: 'spiffe://example.org'}]", "--prune");
        Assert.Equal(["other"], node.Node.Auth.Issuers.Keys);
    }

    [Fact]
    public async Task Quotas_are_checked_exported_and_pruned()
    {
        Assert.DoesNotContain("quotas", await RunAsync(0, "auth", "export"), StringComparison.Ordinal);
        var preview = await ApplyAsync(0, "quotas: [{prefix: shop/, bytes: 2KiB}]");
        Assert.Contains("+ quota shop/ = 2048 bytes", preview, StringComparison.Ordinal);
        Assert.StartsWith("No changes", await ApplyAsync(0, await RunAsync(0, "auth", "export"), "--prune"), StringComparison.Ordinal);
        string[] invalid =
        [
            "prefix: a", "prefix: a, bytes: 0", "prefix: a, bytes: -1", "prefix: a, bytes: much", "prefix: '', bytes: 1",
            "prefix: s, bytes: 1",
        ];
        foreach (var quota in invalid)
            await ApplyAsync(2, $"quotas: [{{{quota}}}]");

        await node.Node.PutAsync("shop/large", Incompressible.Text(5000));
        Assert.Contains("The prefix shop/ has reached its quota", await RunAsync(1, "put", "shop/more", "1"), StringComparison.Ordinal);
        await ApplyAsync(0, "users: [{name: root, roles: [root]}]", "--prune");
        await RunAsync(0, "put", "shop/more", "1");
    }

    private Task WriteAsync(string name, string text) => File.WriteAllTextAsync(Path.Combine(folder.FullName, name), text);

    private async Task<string> ApplyAsync(int exit, string text, params string[] options)
    {
        await WriteAsync("access", text);
        return await RunAsync(exit, ["auth", "apply", Path.Combine(folder.FullName, "access"), "--yes", .. options]);
    }

    private async Task<string> RunAsync(int exit, params string[] line)
    {
        var run = await CommandRun.OfAsync([.. line, "--endpoints", node.Address, "--timeout", "60", "--user", user]);
        Assert.True(exit == run.Exit, $"{string.Join(' ', line)}: {run}");
        return $"{run.Output}{run.Errors}".Trim();
    }
}
