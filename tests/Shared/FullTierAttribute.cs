using Xunit.v3;

namespace Lutra.Testing;

/// <summary>The test runs only in <c>./check full</c>, or when it is selected by name.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class FullTierAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "full")];
}
