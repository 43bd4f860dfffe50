namespace Lutra;

/// <summary>
/// Says that work which a client retries in the background keeps failing, or that it succeeds again. A refusal is reported at once, and
/// any other failure after 30 seconds.
/// </summary>
/// <param name="Message">What fails and why, or what works again.</param>
/// <param name="Cause">The latest failure; null if the work succeeds again.</param>
public sealed record LutraFailureReport(string Message, Exception? Cause);
