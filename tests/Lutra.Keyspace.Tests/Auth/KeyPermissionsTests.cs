using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using static Lutra.Keyspace.Tests.Auth.AuthFixture;

namespace Lutra.Keyspace.Tests.Auth;

public sealed class KeyRightsTests
{
    private static readonly string[] Keys = ["\0", "\0\0", "a", "a\0", "a\0\0", "aa", "b", "b\0", "c", "\xff", "\xff\xff"];

    [Theory]
    [InlineData("a-c c-e", "a-e", true)]
    [InlineData("a-c d-e", "a-e", false)]
    [InlineData("a-c b-e", "b-d", true)]
    [InlineData("a-z b-c", "b-y", true)]
    [InlineData("a a\0", "a-a\0\0", true)]
    [InlineData("a", "a", true)]
    [InlineData("a", "a-", false)]
    [InlineData("a", "a-b", false)]
    [InlineData("a", "a-a\0", true)]
    [InlineData("a-", "b-", true)]
    [InlineData("b-", "a-", false)]
    [InlineData("\0-", "-", true)]
    [InlineData("a-", "-", false)]
    [InlineData("a-c c-", "a-", true)]
    [InlineData("", "a", false)]
    public void A_range_may_be_covered_by_several_permissions(string rights, string asked, bool covered) =>
        Assert.Equal(covered, KeyPermissions.Of(rights.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Of)).Cover(Of(asked)));

    [Fact]
    public void Range_coverage_agrees_with_a_check_of_every_key() =>
        Seeded.ForAll(5000, random =>
        {
            var ranges = Enumerable.Range(0, random.Next(6)).Select(_ => Draw(random)).Where(range => AuthRules.CheckPermission(new Permission(PermissionKind.Read, range)) is null).ToArray();
            var asked = Draw(random);
            Assert.Equal(NaivelyCovered(ranges, asked), KeyPermissions.Of(ranges).Cover(asked));
            var ofRoles = KeyPermissions.Union(ranges.Chunk(random.Next(1, 4)).Select(KeyPermissions.Of));
            Assert.Equal(NaivelyCovered(ranges, asked), ofRoles.Cover(asked));
            Assert.Equal(KeyPermissions.Of(ranges).Within(asked), ofRoles.Within(asked));
        });

    [Fact]
    public void Users_share_the_ranges_of_a_role_also_after_a_change_of_accounts()
    {
        var numbers = Enumerable.Range(0, 1000).ToArray();
        var wide = new RoleAccount("wide", [.. numbers.Select(number => Both($"k{number}"))]);
        var state = AuthState.Create(
            isEnabled: true, revision: 1, numbers.Select(number => new UserAccount($"u{number}", Hash, false, ["wide", $"own{number}"])),
            numbers.Select(number => new RoleAccount($"own{number}", [Both($"own{number}")])).Append(wide));
        Assert.InRange(Allocations.OfOnePass(() => CheckEachUser(state)), 0, 5000 * numbers.Length);

        // In a new state, even the first user needs no copy.
        Assert.InRange(Allocations.Of(() => CheckUser(state.With(state.Users), 0)), 0, 5000);

        void CheckEachUser(AuthState auth) => Array.ForEach(numbers, number => CheckUser(auth, number));

        static void CheckUser(AuthState auth, int number) =>
            Assert.Null(auth.CheckWrite(Caller.User($"u{number}", auth.Revision), Of($"k{number}")));
    }

    // All keys between two bounds have the same permissions, so the first key of each interval is enough.
    private static bool NaivelyCovered(KeyRange[] ranges, KeyRange asked)
    {
        var from = asked.From.IsEmpty ? Text.Bytes("\0") : asked.From;
        var whole = asked.IsSingleKey ? asked : new KeyRange(from, asked.End);
        var firsts = ranges.SelectMany(range => new[] { range.From, range.End ?? Text.Bytes(Text.From(range.From) + "\0") })
            .Where(key => !key.IsEmpty && whole.Contains(key.Span)).Append(from);
        return firsts.All(key => ranges.Any(range => range.Contains(key.Span)));
    }

    private static KeyRange Draw(Random random)
    {
        var from = Keys[random.Next(Keys.Length)];
        return random.Next(3) switch
        {
            0 => RangeOf(from, null),
            1 when random.Next(3) == 0 => RangeOf(random.Next(2) == 0 ? "" : from, ""),
            _ => Keys[random.Next(Keys.Length)] is var end && string.CompareOrdinal(from, end) < 0 ? RangeOf(from, end) : RangeOf(from, null),
        };
    }

    private static KeyRange Of(string text) => text.IndexOf('-', StringComparison.Ordinal) is >= 0 and var at ? RangeOf(text[..at], text[(at + 1)..]) : RangeOf(text, null);
}
