using Lutra.Node.Formation.Identity;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using static Lutra.Node.Tests.Formation.Evidence.Directories;

namespace Lutra.Node.Tests.Formation.Evidence;

/// <summary>The directory is in term 5, and its log ends at entry 10.</summary>
public sealed class SelfCheckTests
{
    private readonly SelfCheck check = new(OwnIdentity, new StoredEvidence(Starts, [], Verdict: null));

    [Theory]
    [InlineData(5, 50, 5, 10, null)]
    [InlineData(3, 30, 1, 1, null)]
    [InlineData(2, 99, 5, 10, null)]
    [InlineData(3, 99, 5, 10, "a start of this node (number 3)")]
    [InlineData(4, 40, 5, 10, "a start of this node (number 4)")]
    [InlineData(5, 99, 5, 10, "a start of this node (number 5)")]
    [InlineData(7, 70, 5, 10, "a start of this node (number 7)")]
    [InlineData(5, 50, 6, 10, "its term is 5, but it had stored term 6")]
    [InlineData(5, 50, 5, 11, "its log ends at entry 10, but it had stored entries up to 11")]
    public void D11_any_one_fact_that_the_directory_lacks_makes_it_a_copy(ulong boots, ulong run, ulong term, ulong committed, string? why)
    {
        MemberEvidence[] evidence = [Known(2, new(9, 9), term: 9, committed: 99), Known(1, new(boots, run), term, committed)];
        Assert.Equal(why is not null, check.IsContradictedBy(evidence, new Term(5), new LogIndex(10)));
        Assert.Null(check.Verdict);

        Check(evidence);
        Assert.Equal(why is not null, check.Verdict is not null);
        Assert.Contains(why ?? "", check.Verdict ?? "", StringComparison.Ordinal);
        Assert.False(check.IsClone);
    }

    [Theory]
    [InlineData(6, 10)]
    [InlineData(5, 11)]
    public void Evidence_from_before_the_log_was_open_is_not_replaced_by_weaker_evidence(ulong term, ulong committed)
    {
        check.Receive([Known(1, term: term, committed: committed)]);
        Check(Known(1, term: 1, committed: 1));
        Assert.NotNull(check.Verdict);
    }

    [Theory]
    [InlineData(true, 12, false)]
    [InlineData(true, 13, true)]
    [InlineData(false, 12, true)]
    public void Only_entries_whose_loss_was_accepted_no_longer_count(bool acceptsLoss, ulong committed, bool isCopy)
    {
        Check(Known(1, committed: 12));
        check.Acquit(acceptsLoss);
        Check();
        Assert.Null(check.Verdict);
        Check(Known(1, committed: committed));
        Assert.Equal(isCopy, check.Verdict is not null);
    }

    [Fact]
    public void An_accepted_loss_of_entries_does_not_excuse_a_missing_term()
    {
        Check(Known(1, committed: 12));
        check.Acquit(acceptsLoss: true);
        Check(Known(1, term: 6, committed: 12));
        Assert.NotNull(check.Verdict);
    }

    [Fact]
    public void A_copy_that_catches_up_takes_a_number_after_the_starts_that_it_has_missed()
    {
        Assert.Equal(new NodeStart(6, 60), check.SkipMissingStarts(new(6, 60)));
        Check(Known(1, new(8, 80)));
        Assert.Equal(new NodeStart(9, 60), check.SkipMissingStarts(new(6, 60)));
        Assert.False(check.LacksStartIn([Known(1, new(8, 80))]));
        Assert.True(check.LacksStartIn([Known(1, new(9, 90))]));
    }

    [Fact]
    public void A_full_history_says_nothing_of_the_starts_that_it_has_dropped()
    {
        var history = new StartHistory(1, []);
        for (var boots = 1ul; boots <= StartHistory.StartsMax + 1; boots++)
            history = history.With(new(boots, Run: boots));
        Assert.False(history.Excludes(new(1, 1)));
        Assert.False(history.Excludes(new(2, 2)));
        Assert.True(history.Excludes(new(2, 99)));
    }

    [Theory]
    [InlineData(6, 5, 10)]
    [InlineData(5, 6, 10)]
    [InlineData(5, 5, 11)]
    public void Merged_evidence_has_the_latest_of_each_fact(ulong boots, ulong term, ulong committed)
    {
        var (old, newer) = (Known(1, new(5, 5), term: 5, committed: 10), Known(1, new(boots, boots), term, committed));
        Assert.Equal(newer, old.Merge(newer));
        Assert.Equal(newer, newer.Merge(old));
    }

    private void Check(params MemberEvidence[] evidence)
    {
        check.Receive(evidence);
        check.CheckLog(new Term(5), new LogIndex(10));
    }
}
