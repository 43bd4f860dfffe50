namespace Lutra;

/// <summary>A client whose calls may wait for a token. A lease can run out before such a call fails and gives its reason.</summary>
internal interface ITokenClient
{
    /// <summary>Why the client has no valid token now; null if it has one or needs none.</summary>
    string? TokenFault { get; }
}
