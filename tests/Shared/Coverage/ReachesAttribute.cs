using System.Reflection;
using System.Runtime.CompilerServices;
using Lutra.Raft;
using Xunit.v3;

namespace Lutra.Testing;

/// <summary>
/// The test, and each row of a theory, fails unless it reaches these coverage points. They are counted on the test's thread, so the test
/// must be synchronous. What the constructor of its class reaches does not count.
/// </summary>
/// <param name="points">Named as <c>lutra sim --marks</c> prints them, such as "storage: later batch found".</param>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ReachesAttribute(params string[] points) : BeforeAfterTestAttribute
{
    [ThreadStatic]
    private static MarkSheet? sheet;

    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        Assert.True(methodUnderTest.ReturnType == typeof(void), "Only a synchronous test can name coverage points.");
        sheet = MarkSheet.Begin();
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        MarkSheet.End();
        foreach (var point in points)
            Assert.True(sheet!.Has(Find(point)), $"The test did not reach the coverage point '{point}'.");
    }

    // Production code reads the switch only once, so it is set before any test runs.
    [ModuleInitializer]
    internal static void TurnOn() => AppContext.SetSwitch(Mark.Switch, true);

    // The simulator's catalogue is not used, because the tests of the consensus core reference nothing above it.
    private static Mark Find(string point)
    {
        var names = point.Replace(" ", "", StringComparison.Ordinal).Split(':');
        var project = Assembly.Load($"Lutra.{char.ToUpperInvariant(names[0][0])}{names[0][1..]}");
        var type = project.GetTypes().SingleOrDefault(each => each.Name is "CoveragePoints" or "KeyspaceCoverage");
        var field = type?.GetField(names[^1], BindingFlags.Public | BindingFlags.Static | BindingFlags.IgnoreCase);
        return field?.GetValue(null) as Mark ?? throw new ArgumentException($"There is no coverage point '{point}'.", nameof(point));
    }
}
