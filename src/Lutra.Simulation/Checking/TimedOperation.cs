namespace Lutra.Simulation.Checking;

/// <summary>An operation of one client, with its times.</summary>
/// <param name="Client">The client, for reports.</param>
/// <param name="Invoked">The time of the request, in any unit.</param>
/// <param name="Returned">The time of the response, at or after <paramref name="Invoked"/>; equal times overlap. <see cref="Never"/> if the
/// outcome is unknown: the operation may take effect at any time after the request, or never.</param>
internal sealed record TimedOperation(int Client, long Invoked, long Returned, RegisterOperation Operation)
{
    public const long Never = long.MaxValue;

    public bool IsUnknown => Returned == Never;
}
