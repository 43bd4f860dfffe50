using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Agreement;
using Lutra.Raft;

namespace Lutra.Node.Tests.Backup;

/// <summary>Clusters whose members disagree about the backup.</summary>
public sealed class BackupRoleTests
{
    [Theory]
    [InlineData(1, 2, false)]
    [InlineData(2, 1, true)]
    public void Nodes_write_the_backup_but_delete_only_as_a_majority_of_all_voters(int known, int unknown, bool mayDelete)
    {
        BackupMember[] members = [.. Enumerable.Range(1, known).Select(id => Member(id, keyId: null))];
        var role = BackupRole.Of(members, unknown, established: null, term: 1, hasHeardAll: true);
        Assert.Equal((1UL, false, mayDelete), (role.WriterTerm, role.Differs, role.MayDelete));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("a", "b")]
    public void A_leader_without_a_key_leaves_the_first_backup_to_a_voter_that_has_one(params string[] keyIds)
    {
        BackupMember[] members = [Member(1, keyId: null), .. keyIds.Select((keyId, at) => Member(at + 2, keyId))];
        var writers = members.Where(own =>
            BackupRole.Of([own, .. members.Except([own])], unknown: 0, established: null, term: 1, hasHeardAll: true)
                .WriterTerm is not null);
        Assert.Equal("a", Assert.Single(writers).Settings.Target.KeyId);
    }

    [Theory]
    [InlineData(1, 2, 0, false)]
    [InlineData(1, 1, 0, false)]
    [InlineData(2, 0, 1, false)]
    [InlineData(2, 1, 0, true)]
    [InlineData(1, 0, 0, true)]
    public void A_backup_is_begun_anew_only_if_no_member_finds_it_and_most_have_looked(int empty, int stalled, int working, bool isLost)
    {
        BackupActivity[] activities =
        [
            .. Enumerable.Repeat(BackupActivity.FindsNothing, empty), .. Enumerable.Repeat(BackupActivity.Stalled, stalled),
            .. Enumerable.Repeat(BackupActivity.None, working),
        ];
        BackupMember[] members = [.. activities.Select((activity, at) => Member(at + 1, keyId: null) with { Activity = activity })];
        var roles = members.Select(own =>
            BackupRole.Of([own, .. members.Except([own])], unknown: 0, own.Settings.Target, term: 1, hasHeardAll: true)).ToList();

        Assert.Equal(isLost, roles[0].IsLost);
        Assert.Equal(isLost ? 0 : empty, roles.FindIndex(role => role is { WriterTerm: not null, IsStandIn: false }));
    }

    private static BackupMember Member(int id, string? keyId) =>
        new(new NodeId((ulong)id), IsLeader: id == 1, new BackupSettings(new BackupTarget(1, keyId), 1000), BackupActivity.None);
}
