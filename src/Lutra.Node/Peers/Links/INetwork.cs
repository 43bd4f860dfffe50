namespace Lutra.Node.Peers.Links;

/// <summary>
/// Connections to other nodes as ordered byte streams. Implemented with sockets and by the simulator; handshake, frames and reconnection
/// are the same for both.
/// </summary>
internal interface INetwork
{
    /// <summary>
    /// Dials a peer. Exactly one of <see cref="IConnectionHandler.Opened"/> and <see cref="IConnectionHandler.Closed"/> is called later. An
    /// opened connection is closed once.
    /// </summary>
    void Dial(string address, IConnectionHandler handler);
}

internal interface IConnection
{
    /// <summary>The other end, for messages.</summary>
    string Remote { get; }

    /// <summary>
    /// Sends bytes in order. The buffer must stay unchanged until <see cref="IConnectionHandler.Sent"/> was called for it. The caller
    /// limits the number of bytes in flight.
    /// </summary>
    void Send(ReadOnlyMemory<byte> bytes);

    /// <summary>
    /// Stops reading until <see cref="Resume"/>, so that the sender slows down. <see cref="IConnectionHandler.Received"/> may be called
    /// once more.
    /// </summary>
    void Pause();

    void Resume();

    /// <summary>Closes at once; <see cref="IConnectionHandler.Closed"/> follows. May be called twice.</summary>
    void Close();
}

internal enum CloseReason
{
    /// <summary>The other end closed the connection, or its process died.</summary>
    Ended,

    /// <summary>Nothing listens at the address.</summary>
    Refused,

    /// <summary>Timed out, unreachable, reset, or refused by the HTTP handshake.</summary>
    Failed,

    /// <summary>This end closed the connection.</summary>
    Closed,

    /// <summary>The TLS handshake failed because one end did not accept the other's certificate or secret.</summary>
    Untrusted,
}

/// <summary>Receives the events of one connection, one at a time.</summary>
internal interface IConnectionHandler
{
    void Opened(IConnection connection);

    /// <summary>The bytes are valid until the call returns.</summary>
    void Received(IConnection connection, ReadOnlySpan<byte> bytes);

    /// <summary>This many of the bytes passed to <see cref="IConnection.Send"/> were sent.</summary>
    void Sent(IConnection connection, int bytes);

    void Closed(IConnection? connection, CloseReason reason, string message);
}
