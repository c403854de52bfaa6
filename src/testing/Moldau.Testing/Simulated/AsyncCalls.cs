using System.Reflection;
using Moldau.Client;

namespace Moldau.Testing.Simulated;

/// <summary>
/// Names the async methods that wait for each other, which no stack trace shows. It reads fields of the runtime and of the compiler's state
/// machines: where these are named otherwise, names are missing.
/// </summary>
internal static class AsyncCalls
{
    private const int NamesMax = 20,
        NestingMax = 3;

    private const string Awaiter = "<>u__",
        LocalFunction = ">g__";

    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>
    /// Returns the methods in the order of their calls, for example <c>OrderTests.Orders_are_billed > Billing.RunAsync</c>. The last one
    /// waits, or is about to continue. Ends with the first method of the client.
    /// </summary>
    public static string Of(Task task)
    {
        List<string> names = [];
        for (Task? next = task; next is { IsCompleted: false } && names.Count < NamesMax; )
        {
            object? machine = next.GetType().GetField("StateMachine")?.GetValue(next);
            if (machine?.GetType() is { } type && type.Assembly != typeof(AsyncCalls).Assembly)
            {
                names.Add(NameOf(type));
                if (type.Assembly == typeof(KafkaClient).Assembly)
                    break;
            }

            next = machine is null
                ? null
                : Find(machine, NestingMax, static field => field.Name.StartsWith(Awaiter, StringComparison.Ordinal));
        }

        return string.Join(" > ", names);
    }

    /// <summary>Returns the name of the method whose body the compiler has moved to a type or a method.</summary>
    public static string NameOf(MemberInfo generated)
    {
        string name = generated.Name.TrimStart('<');
        int end = name.IndexOf('>', StringComparison.Ordinal),
            local = name.IndexOf(LocalFunction, StringComparison.Ordinal);
        if (local >= 0)
        {
            name = name[(local + LocalFunction.Length)..];
            end = name.IndexOf('|', StringComparison.Ordinal);
        }

        Type? type = generated.DeclaringType;
        while (type?.DeclaringType is { } outer && type.Name.Contains('<', StringComparison.Ordinal))
            type = outer;
        return $"{type?.Name}.{(end < 0 ? name : name[..end])}";
    }

    // An awaiter has a task, or a structure with one.
    private static Task? Find(object holder, int nesting, Func<FieldInfo, bool> isRead)
    {
        foreach (FieldInfo field in holder.GetType().GetFields(Own).Where(isRead))
        {
            Task? found = field.GetValue(holder) switch
            {
                Task task => task,
                ValueType value when nesting > 0 && !value.GetType().IsPrimitive => Find(value, nesting - 1, static _ => true),
                _ => null,
            };
            if (found is not null)
                return found;
        }

        return null;
    }
}
