namespace Lutra.Abstractions.Watches;

/// <summary>Takes the outcomes of a retry loop. Thread-safe.</summary>
internal interface IAttempts
{
    void Failed(Exception cause);

    void Succeeded();
}
