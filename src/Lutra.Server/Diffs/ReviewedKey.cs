using Lutra.Extensions.Hosting.Secrets;

namespace Lutra.Server.Diffs;

/// <summary>What a <see cref="ChangeReview"/> knows of a key. It gets no plain value, and so cannot quote one.</summary>
/// <param name="Secret">The value if it is marked as encrypted; otherwise null.</param>
/// <param name="Line">The line of a settings file that sets it; 0 if there is none.</param>
internal sealed record ReviewedKey(string Name, string? Secret = null, long Line = 0)
{
    public static ReviewedKey Of(KeyValue key) => Of(key.KeyText(), key.Text());

    public static ReviewedKey Of(string name, string value, long line = 0) => new(name, SecretValue.IsMarked(value) ? value : null, line);
}
