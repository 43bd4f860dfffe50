namespace Lutra.Client;

/// <summary>A protocol to talk to one server. It sends every call at most once; <see cref="LutraClient"/> retries.</summary>
public interface IClientTransport : IAsyncDisposable
{
    /// <summary>
    /// Creates a client of the server at <paramref name="endpoint"/> without connecting yet. Its errors distinguish calls that were
    /// certainly not done (<see cref="LutraError.Unavailable"/>) from those that may have been (<see cref="LutraError.OutcomeUnknown"/>:
    /// sent, but not answered).
    /// </summary>
    ILutraClient Open(Uri endpoint);
}
