using Lutra.Cli.Commands.Transfer.FromEtcd;

namespace Lutra.Cli.Tests;

public sealed class UserCopierTests
{
    [Fact]
    public void A_role_is_copied_with_its_permissions()
    {
        var permission = new Permission(PermissionKind.Read, KeyRange.Single("a"u8.ToArray()));
        Assert.Equal([new AddRole("reader"), new GrantPermission("reader", permission)], UserCopier.ChangesOf(new RoleDescription("reader", [permission])));
    }

    [Fact]
    public void The_permissions_of_the_root_role_are_not_copied() => Assert.Equal(
        [new AddRole("root")], UserCopier.ChangesOf(new RoleDescription("root", [new Permission(PermissionKind.ReadWrite, new KeyRange(default, ReadOnlyMemory<byte>.Empty))])));
}
