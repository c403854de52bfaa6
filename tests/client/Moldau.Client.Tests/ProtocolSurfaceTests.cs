using System.Reflection;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Tests;

/// <summary>
/// Types of Moldau.Protocol and Moldau.Runtime that the client's public members name are released with it. Generated messages follow
/// Kafka's layouts, which have tests of their own.
/// </summary>
public sealed class ProtocolSurfaceTests
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    [Fact]
    public void Protocol_types_in_the_public_API_keep_their_released_members()
    {
        string[] released = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "ProtocolSurface.txt"));
        Assert.NotEmpty(released);
        Assert.Empty(released.Except(Surface()));
    }

    private static IEnumerable<string> Surface()
    {
        SortedDictionary<string, Type> found = new(StringComparer.Ordinal);
        foreach (Type type in typeof(KafkaClient).Assembly.GetExportedTypes())
            Add(Named(type), found);
        return found
            .Values.SelectMany(static type => type.GetMembers(Declared).Select(member => $"{type.FullName}: {member}"))
            .Distinct()
            .Order(StringComparer.Ordinal);
    }

    private static void Add(IEnumerable<Type> types, SortedDictionary<string, Type> found)
    {
        foreach (Type type in types)
        {
            bool isReleased =
                (type.Assembly == typeof(ErrorCode).Assembly || type.Assembly == typeof(ITransport).Assembly)
                && type.Namespace != "Moldau.Protocol.Messages"
                && !type.IsGenericParameter;
            if (isReleased && found.TryAdd(type.FullName!, type))
                Add(Named(type), found);
        }
    }

    private static IEnumerable<Type> Named(Type type) =>
        type.GetMembers(Declared)
            .SelectMany(static member =>
                member switch
                {
                    MethodBase method => method
                        .GetParameters()
                        .Select(static parameter => parameter.ParameterType)
                        .Append((method as MethodInfo)?.ReturnType ?? typeof(void)),
                    FieldInfo field => [field.FieldType],
                    _ => [],
                }
            )
            .SelectMany(Parts);

    private static IEnumerable<Type> Parts(Type type) =>
        type.HasElementType ? Parts(type.GetElementType()!)
        : type.IsGenericType ? type.GetGenericArguments().SelectMany(Parts).Append(type.GetGenericTypeDefinition())
        : [type];
}
