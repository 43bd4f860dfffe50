namespace Lutra.Keyspace.Commands;

/// <summary>Raises or disarms an alarm. Raising a raised alarm changes nothing.</summary>
internal sealed record AlarmCommand(Alarm Alarm, bool Raises) : Command;

/// <param name="Exists">The alarm is now raised, or was disarmed by this command; false if there was none to disarm.</param>
internal sealed record AlarmResult(Revision Revision, bool Exists) : OperationResult(Revision);
