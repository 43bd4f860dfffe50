using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.Auth;

public sealed class PrefixPermissionTests(AuthNode node) : IClassFixture<AuthNode>
{
    [Theory]
    [InlineData("GET /locks/NAME", "reader both")]
    [InlineData("POST /locks/NAME-free", "both")]
    [InlineData("PUT /locks/NAME?lease=LEASE", "both")]
    [InlineData("DELETE /locks/NAME?lease=LEASE", "both")]
    [InlineData("GET /config/NAME", "reader both")]
    [InlineData("PUT /config/NAME", "both")]
    [InlineData("PUT /config/NAME?dry_run", "reader both")]
    [InlineData("DELETE /keys?prefix=NAME/", "writer both")]
    [InlineData("GET /watch?prefix=m&initial", "")]
    public async Task Locks_and_documents_need_permissions_for_their_keys(string request, string allowed)
    {
        var (name, lease) = (node.Name(), (await node.Node.GrantLeaseAsync(600)).Lease);
        await node.Node.PutAsync(new PutOperation(System.Text.Encoding.UTF8.GetBytes($"{name}/{lease:x}"), default, lease));
        var line = request.Replace("NAME", name, StringComparison.Ordinal).Replace("LEASE", $"{lease}", StringComparison.Ordinal);
        var body = line.StartsWith("PUT /config", StringComparison.Ordinal) ? """{"a":1}""" : "";
        Assert.Equal(401, (await node.Served.SendAsync(line, body)).Status);
        foreach (var user in (string[])["nothing", "reader", "writer", "both"])
        {
            var answer = await node.Served.SendAsync(line, body, $"Authorization: Bearer {await node.LoginAsync(user)}");
            Assert.Equal((user, allowed.Split(' ').Contains(user) ? 200 : 403), (user, answer.Status));
        }
    }
}
