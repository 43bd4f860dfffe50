namespace Lutra.Simulation.Recording;

/// <summary>A client's request, drawn as a bar on a time axis.</summary>
/// <param name="Client">The client, such as "registers 3".</param>
/// <param name="Node">The label of the node.</param>
/// <param name="Text">The request.</param>
internal sealed record RecordedRequest(string Client, string Node, string Text, TimeSpan Invoked)
{
    /// <summary>Null if there was no response.</summary>
    public TimeSpan? Ended { get; private set; }

    public RequestOutcome Outcome { get; private set; } = RequestOutcome.Unknown;

    /// <summary>The response, or why there is none.</summary>
    public string Answer { get; private set; } = "no response";

    public void End(TimeSpan at, RequestOutcome outcome, string answer) => (Ended, Outcome, Answer) = (at, outcome, answer);
}

internal enum RequestOutcome
{
    /// <summary>It is unknown whether the request was done.</summary>
    Unknown,
    Done,

    /// <summary>The request was certainly not done.</summary>
    Refused,
}
