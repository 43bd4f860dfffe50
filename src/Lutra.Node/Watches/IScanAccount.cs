namespace Lutra.Node.Watches;

/// <summary>The account that pays for the scan of a watch that is behind. Thread-safe.</summary>
internal interface IScanAccount
{
    void AddScanned(long changes);
}
