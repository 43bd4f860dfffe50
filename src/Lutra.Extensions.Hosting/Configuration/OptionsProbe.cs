using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Hosting.Configuration;

/// <summary>Creates and validates the options of one type from the configuration, without touching those that the host has cached.</summary>
internal abstract class OptionsProbe
{
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(Typed<>))]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Options are classes, which share their native code.")]
    [UnconditionalSuppressMessage("Trimming", "IL2055", Justification = "The application's use of the options keeps their constructor.")]
    [UnconditionalSuppressMessage("Trimming", "IL2071", Justification = "The same.")]
    public static OptionsProbe Of(Type options) => (OptionsProbe)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(options))!;

    /// <summary>For each name of the options, an action that throws if they refuse the configuration.</summary>
    public abstract IEnumerable<(string Options, Action Create)> Factories(IServiceProvider scope, IEnumerable<ServiceDescriptor> all);

    protected abstract object NewMonitor(IServiceProvider scope);

    protected abstract object NewSnapshot(IServiceProvider scope);

    private sealed class Typed<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T> : OptionsProbe
        where T : class
    {
        public override IEnumerable<(string Options, Action Create)> Factories(IServiceProvider scope, IEnumerable<ServiceDescriptor> all)
        {
            var validators = all.Where(each => each.ServiceType == typeof(IValidateOptions<T>) && !each.IsKeyedService).ToArray();
            foreach (var name in scope.GetServices<IOptionsChangeTokenSource<T>>().Select(source => source.Name ?? "").Distinct())
                yield return ($"{typeof(T).Name}{(name.Length > 0 ? $" '{name}'" : "")}", () => Create(scope, name, validators));
        }

        protected override object NewMonitor(IServiceProvider scope) => new OptionsMonitor<T>(FactoryOf(scope), [], new OptionsCache<T>());

        protected override object NewSnapshot(IServiceProvider scope) => new OptionsManager<T>(FactoryOf(scope));

        private static IOptionsFactory<T> FactoryOf(IServiceProvider scope) => scope.GetRequiredService<IOptionsFactory<T>>();

        private static void Create(IServiceProvider scope, string name, ServiceDescriptor[] validators)
        {
            // The host's validators see other options as they were before the change. After a reload or a restart, they see the new ones.
            var options = FactoryOf(scope).Create(name);
            foreach (var validator in validators.Select(each => new NewOptions(scope).CreateIfItTakesAny(each)))
            {
                if ((validator as IValidateOptions<T>)?.Validate(name, options) is { Failed: true } result)
                    throw new OptionsValidationException(name, typeof(T), result.Failures);
            }
        }
    }

    /// <summary>The host's services, except that all options are created anew.</summary>
    private sealed class NewOptions(IServiceProvider scope) : IServiceProvider
    {
        private bool hasGivenOptions;

        public object? CreateIfItTakesAny(ServiceDescriptor service)
        {
            try
            {
                var created = service.ImplementationType is { } type
                    ? ActivatorUtilities.CreateInstance(this, type)
                    : service.ImplementationFactory?.Invoke(this);
                return hasGivenOptions ? created : null;
            }
            catch (InvalidOperationException)
            {
                // It needs a keyed service, or options that cannot be bound and so fail by themselves.
                return null;
            }
        }

        public object? GetService(Type serviceType)
        {
            var kind = serviceType.IsConstructedGenericType ? serviceType.GetGenericTypeDefinition() : null;
            if (kind != typeof(IOptionsMonitor<>) && kind != typeof(IOptions<>) && kind != typeof(IOptionsSnapshot<>))
                return scope.GetService(serviceType);
            hasGivenOptions = true;
            var probe = Of(serviceType.GenericTypeArguments[0]);
            return kind == typeof(IOptionsMonitor<>) ? probe.NewMonitor(scope) : probe.NewSnapshot(scope);
        }
    }
}
