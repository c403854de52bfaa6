using Moldau.Connect.Configuration;
using Moldau.Connect.Converters;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>Represents the converter that a worker or a connector names for one part of the records.</summary>
/// <param name="ClassName">The class, as it is written.</param>
/// <param name="Config">Its keys, without their prefix.</param>
internal sealed record ConverterChoice(string ClassName, Properties Config)
{
    public static IReadOnlyList<ConverterRoles> Roles { get; } = [ConverterRoles.Key, ConverterRoles.Value, ConverterRoles.Header];

    public static string KeyOf(ConverterRoles role) => $"{role.ToString().ToLowerInvariant()}.converter";

    public static ConverterChoice Read(ConnectConfig config, ConverterRoles role) =>
        new(config.GetString(KeyOf(role)), config.WithPrefix(KeyOf(role) + "."));
}
