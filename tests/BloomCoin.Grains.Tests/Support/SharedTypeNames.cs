using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.TypeSystem;

namespace BloomCoin.Testing;

/// <summary>The names of types are the same for all silos and clients of a process. Collecting them takes a quarter of a start.</summary>
internal static class SharedTypeNames
{
    private static readonly CachedTypeResolver Resolver = new();
    private static TypeConverter? _converter;

    public static IServiceCollection ShareTypeNames(this IServiceCollection services) => services
        .AddSingleton<TypeResolver>(Resolver)
        .AddSingleton(provider => _converter ??= ActivatorUtilities.CreateInstance<TypeConverter>(provider));
}
