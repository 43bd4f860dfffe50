using System.Diagnostics;
using Lutra.Storage.Checks;

namespace Lutra.Storage.Tests;

public sealed class StageOnlyTests
{
    private readonly StageOnly loopOnly = new(StageOnly.Loop);

    // A release build checks nothing by itself.
    public StageOnlyTests() => Rule.IsChecked = true;

    [Fact]
    public void Anybody_may_call_until_the_stage_has()
    {
        loopOnly.Check();
        CallAs(StageOnly.Applier);
        CallAs(StageOnly.Loop);

        Assert.Contains("Send is for the loop only, but was called by applier", Refusal(() => CallAs(StageOnly.Applier)));
        Assert.Contains("called by no stage", Refusal(() => loopOnly.Check()));
    }

    [Fact]
    public void A_stage_that_steps_inside_another_one_is_not_taken_for_it()
    {
        using var outer = StageOnly.Enter(StageOnly.Loop);
        loopOnly.Check();
        Assert.Contains("called by applier", Refusal(() => CallAs(StageOnly.Applier)));
        loopOnly.Check();
    }

    [Fact]
    public void A_simulation_may_call_between_its_events_only()
    {
        CallAs(StageOnly.Loop, isSimulated: true);
        loopOnly.Check();
        Assert.Contains("called by a callback", Refusal(() => CallAs("a callback", isSimulated: true)));
    }

    private static string Refusal(Action call) => Assert.Throws<UnreachableException>(call).Message;

    private void CallAs(string stage, bool isSimulated = false)
    {
        using var turn = StageOnly.Enter(stage, isSimulated);
        loopOnly.Check("Send");
    }
}
