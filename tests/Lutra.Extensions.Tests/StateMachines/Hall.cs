namespace Lutra.Extensions.Tests.StateMachines;

/// <param name="Email">Null unless <see cref="NeedsEmailHall"/> has submitted the command.</param>
internal sealed record Purchase(int Customer, string? Email);

internal sealed record Ticket(int Seat, int Price);

/// <summary>Sells one ticket to each customer, and throws on purpose at a second attempt. The derived types are other releases.</summary>
internal class Hall : IStateMachine<Purchase, Ticket>
{
    public Dictionary<int, Ticket> Tickets { get; set; } = [];

    public virtual Ticket Apply(Purchase command, CommandContext context) => Sell(command.Customer, price: 10);

    protected Ticket Sell(int customer, int price) => Tickets.TryAdd(customer, new(Tickets.Count + 1, price))
        ? Tickets[customer]
        : throw new InvalidOperationException("The customer already has a ticket.");
}

/// <summary>Computes other results.</summary>
internal sealed class DearHall : Hall
{
    public override Ticket Apply(Purchase command, CommandContext context) => Sell(command.Customer, price: 12);
}

/// <summary>Throws on the commands of all other releases, and with the type of the deliberate exception.</summary>
internal sealed class NeedsEmailHall : Hall
{
    public override Ticket Apply(Purchase command, CommandContext context) =>
        command.Email is null ? throw new InvalidOperationException("The email is missing.") : base.Apply(command, context);
}

/// <summary>Throws for every third customer, also for its own callers.</summary>
internal sealed class BrokenHall : Hall
{
    public override Ticket Apply(Purchase command, CommandContext context) =>
        command.Customer % 3 == 0 ? throw new InvalidOperationException("The sale failed.") : base.Apply(command, context);
}

/// <summary>Has lost the check for a second attempt.</summary>
internal sealed class LaxHall : Hall
{
    public override Ticket Apply(Purchase command, CommandContext context) => Tickets[command.Customer] = new(Tickets.Count + 1, 10);
}
