using System.Reflection;
using System.Runtime.CompilerServices;

namespace Moldau.Cli.Tests.Http;

/// <summary>
/// Looks for code that the trimmer damages, so that only the published program fails (docs/design/requests.md#publishing).
/// </summary>
public sealed class TrimmedCodeTests
{
    [Fact]
    public void No_method_that_yields_has_a_lock_or_try_inside_a_catch_or_finally() =>
        Assert.Empty(
            from file in Directory.GetFiles(AppContext.BaseDirectory, "*.dll")
            let name = Path.GetFileNameWithoutExtension(file)
            where name.StartsWith("moldau", StringComparison.OrdinalIgnoreCase) && !name.Contains("Test", StringComparison.Ordinal)
            from type in Assembly.Load(name).GetTypes()
            let body = type.GetMethod("MoveNext", BindingFlags.NonPublic | BindingFlags.Instance)?.GetMethodBody()
            where body is not null && Yields(body) && HasHandlerInHandler(body)
            select type.FullName
        );

    private static bool Yields(MethodBody body) =>
        body.LocalVariables.Any(static local => local.LocalType == typeof(YieldAwaitable.YieldAwaiter));

    private static bool HasHandlerInHandler(MethodBody body) =>
        body.ExceptionHandlingClauses.Any(inner =>
            body.ExceptionHandlingClauses.Any(outer =>
                inner.TryOffset >= outer.HandlerOffset && inner.TryOffset < outer.HandlerOffset + outer.HandlerLength
            )
        );
}
