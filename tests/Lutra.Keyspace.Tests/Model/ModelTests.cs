using FsCheck;
using FsCheck.Fluent;

namespace Lutra.Keyspace.Tests.Model;

/// <summary>
/// Compares the product with the model for random commands. Each number determines one step, so a failure can be reduced to few steps.
/// </summary>
public sealed class ModelTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void K05_every_answer_every_old_revision_and_every_restart_agrees_with_the_model(bool spills) =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue - 1).Arrays(), steps =>
        {
            using var run = new ModelComparison(spills ? KeyspaceFixture.Spilling : KeyspaceFixture.Small with { TableBytes = 300 });
            foreach (var step in steps)
                run.Step(new Random(step));
            run.CompareEverything();
        }).Check(Seeded.Cases(150).WithEndSize(150));
}
