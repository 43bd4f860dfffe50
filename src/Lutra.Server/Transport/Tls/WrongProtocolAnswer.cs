using System.Text;
using Lutra.Protocol.Http;
using Microsoft.AspNetCore.Connections;

namespace Lutra.Server.Transport.Tls;

/// <summary>The answer to cleartext at a TLS address, and to TLS at a cleartext address: always readable HTTP.</summary>
internal static class WrongProtocolAnswer
{
    public static readonly string SpeakTls = Problem("This address requires TLS: use https:// instead of http://.");
    public static readonly string SpeakClear = Problem("This address does not use TLS: use http:// instead of https://.");

    private static string Problem(string detail) =>
        $$"""{"type":"urn:lutra:problem:{{ProblemCodes.InvalidArgument}}","title":"Wrong protocol","status":400,"detail":"{{detail}}","error":"Wrong protocol","code":"{{ProblemCodes.InvalidArgument}}"}""" + "\n";

    /// <summary>
    /// Sends the answer and waits until the caller closes the connection. If it were closed first while the caller still sends, a reset
    /// could discard the answer.
    /// </summary>
    /// <param name="timeout">Cancelled when the connection must be closed in any case.</param>
    public static async Task WriteAsync(ConnectionContext connection, string text, CancellationToken timeout)
    {
        try
        {
            await connection.Transport.Output.WriteAsync(Encoding.ASCII.GetBytes(
                $"HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: application/problem+json\r\nContent-Length: "
                + $"{text.Length}\r\n\r\n{text}"), timeout);
            await connection.Transport.Input.CopyToAsync(Stream.Null, timeout);
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException)
        {
            // The caller reset the connection, or keeps it open for too long.
        }

        await connection.Transport.Output.CompleteAsync();
    }
}
