using Lutra.Node.Replica.Comparison;
using Lutra.Raft;

namespace Lutra.Node.Tests.Comparison;

public sealed class ComparisonResultTests
{
    // Each letter is the hash of a voter, a dot one that has not answered, and what follows a plus are learners.
    [Theory]
    [InlineData("aaa", true, "")]
    [InlineData("aab", true, "3")]
    [InlineData("baa", true, "1")]
    [InlineData("abc", false, "1 2 3")]
    [InlineData("ab", false, "1 2")]
    [InlineData("a.a", true, "")]
    [InlineData("a.b", false, "1 3")]
    [InlineData("a..", true, "")]
    [InlineData("aabbc", false, "1 2 3 4 5")]
    [InlineData("abaca", true, "2 4")]
    [InlineData("a.aba", true, "4")]
    [InlineData("a+b", true, "2")]
    [InlineData("aa+b", true, "3")]
    [InlineData("ab+b", false, "1 2 3")]
    [InlineData("aab+bb", true, "3 4 5")]
    public void S08_a_majority_of_the_voters_tells_who_is_right(string hashes, bool isDecided, string different)
    {
        var (members, answers) = Parse(hashes, []);
        var result = ComparisonResult.Of(members, answers);
        Assert.Equal((isDecided, different), (result.IsDecided, string.Join(' ', result.Different.Select(node => node.Value))));
    }

    [Theory]
    [InlineData("aabbb", false)]
    [InlineData("aaaab", true)]
    public void S08_while_voters_change_both_majorities_must_agree(string hashes, bool isDecided)
    {
        var (members, answers) = Parse(hashes, [new NodeId(1), new NodeId(2), new NodeId(3)]);
        Assert.Equal(isDecided, ComparisonResult.Of(members, answers).IsDecided);
    }

    private static (Configuration Members, Dictionary<NodeId, UInt128> Hashes) Parse(string hashes, NodeId[] outgoing)
    {
        var plus = hashes.IndexOf('+', StringComparison.Ordinal);
        var letters = hashes.Replace("+", "", StringComparison.Ordinal);
        var members = letters.Select((_, at) => new Member(
            new MemberId((ulong)at + 1), new NodeId((ulong)at + 1), $"{at + 1}", $"h{at}:1", $"h{at}:2", plus < 0 || at < plus ? MemberRole.Voter : MemberRole.Learner));
        var answers = letters.Select((letter, at) => (letter, Node: new NodeId((ulong)at + 1))).Where(one => one.letter != '.');
        return (new Configuration(members, outgoing), answers.ToDictionary(one => one.Node, one => (UInt128)one.letter));
    }
}
