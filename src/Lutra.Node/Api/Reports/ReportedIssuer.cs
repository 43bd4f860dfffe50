namespace Lutra.Node.Api.Reports;

/// <summary>An issuer whose keys a member cannot refresh.</summary>
/// <param name="Keys">How many keys the member knows.</param>
/// <param name="Fault">Only for root; otherwise empty.</param>
internal sealed record ReportedIssuer(string Name, int Keys, string Fault);
