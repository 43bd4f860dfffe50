namespace Lutra.Client.Tokens;

/// <summary>Supplies the tokens of an issuer, which need no login and are valid at every server. Thread-safe.</summary>
internal abstract class TokenSource(string name)
{
    public const int LengthMax = 24 * 1024;

    public string Name => name;

    /// <summary>Identifies the token that the next call will get, for <see cref="Invalidate"/>.</summary>
    public virtual long Generation => 0;

    /// <summary>Why calls have to wait for a token now; null if they do not.</summary>
    public virtual string? Fault => null;

    /// <exception cref="LutraException">No token can be obtained.</exception>
    public abstract ValueTask<string> GetAsync(CancellationToken cancellationToken);

    /// <summary>Reports that a server has refused a token.</summary>
    public abstract void Invalidate(long generation);

    /// <summary>Removes surrounding white space. Returns null unless the rest is one token that a header can carry.</summary>
    protected static string? Parse(ReadOnlySpan<char> text) =>
        text.Length < LengthMax && text.Trim() is { IsEmpty: false } token && !token.ContainsAnyExceptInRange('!', '~')
            ? token.ToString()
            : null;
}
