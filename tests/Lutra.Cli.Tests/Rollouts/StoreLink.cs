using System.Reflection;

namespace Lutra.Cli.Tests.Rollouts;

/// <summary>A connection to a store that refuses new requests during an outage.</summary>
public class StoreLink : DispatchProxy
{
    private ILutraClient store = null!;
    private Func<bool> isDown = null!;

    public static ILutraClient To(ILutraClient store, Func<bool> isDown)
    {
        var client = Create<ILutraClient, StoreLink>();
        (((StoreLink)client).store, ((StoreLink)client).isDown) = (store, isDown);
        return client;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (!targetMethod!.ReturnType.IsValueType || !isDown())
            return targetMethod.Invoke(store, BindingFlags.DoNotWrapExceptions, null, args, null);
        var fail = typeof(ValueTask).GetMethod(nameof(ValueTask.FromException), 1, [typeof(Exception)])!;
        return fail.MakeGenericMethod(targetMethod.ReturnType.GenericTypeArguments)
            .Invoke(null, [new LutraException(LutraError.Unavailable, "The store is down.")]);
    }
}
