using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Node.Admission;

namespace Lutra.Server.Tests.Auth.Workloads;

public sealed class MixedReleaseTests
{
    [Theory]
    [InlineData(null, "https://example.com/groups", 6u, "0.5.0")]
    [InlineData(null, "/realm_access/roles", 7u, "0.6.0")]
    [InlineData("email", null, 7u, "0.6.0")]
    public void An_issuer_waits_until_all_members_understand_its_claims(string? subject, string? groups, uint level, string release)
    {
        var issuer = new Issuer("ci", new("u", "a", GroupsClaim: groups, SubjectClaim: subject), []);
        var command = new ReplaceAccountsCommand(1, [], [], [("old", null), ("ci", issuer)]);
        Assert.Same(command, new FeatureGate(level).Admit(command));
        foreach (var gate in new FeatureGate[] { new(level - 1), new(null) })
            Assert.Contains(release, Assert.Throws<LutraException>(() => gate.Admit(command)).Message, StringComparison.Ordinal);
    }
}
