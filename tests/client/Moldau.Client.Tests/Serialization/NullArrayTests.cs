using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Moldau.Client.Analyzers;

namespace Moldau.Client.Tests.Serialization;

/// <summary>Compiles calls in which a null array would become an empty key or value.</summary>
public sealed class NullArrayTests
{
    private static readonly MetadataReference[] References =
    [
        .. from path in ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
        where
            Path.GetFileName(path)
                is "System.Private.CoreLib.dll"
                    or "System.Runtime.dll"
                    or "System.Memory.dll"
                    or "System.Text.Encoding.Extensions.dll"
                    or "Moldau.Client.dll"
                    or "Moldau.Protocol.dll"
        select MetadataReference.CreateFromFile(path),
    ];

    [Theory]
    [InlineData("typed.ProduceAsync(memory, null)")]
    [InlineData("typed.ProduceAsync(memory, maybe)")]
    [InlineData("typed.EnqueueAsync(maybe, memory)")]
    [InlineData("((IProducer<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>)typed).ProduceAsync(memory, maybe)")]
    [InlineData("typed.ProduceAsync(memory, memory.IsEmpty ? null : memory)")]
    [InlineData("nullable.ProduceAsync(\"k\", maybe)")]
    [InlineData("new ProducerRecord<string, ReadOnlyMemory<byte>>(\"k\", maybe)")]
    [InlineData("new ProducerRecord<string, ReadOnlyMemory<byte>>(\"k\", memory) with { Value = null }")]
    [InlineData("new ProducerRecord(\"t\", bytes, memory.IsEmpty ? null : memory)")]
    [InlineData("typed.ProduceAsync(memory, bytes)", "disable")]
    public async Task An_array_that_may_be_null_does_not_compile_as_memory(string call, string nullable = "enable")
    {
        Diagnostic error = Assert.Single(await CompileAsync(call, nullable));
        Assert.Equal("MOLDAU100", error.Id);
    }

    [Theory]
    [InlineData("typed.ProduceAsync(memory, ReadOnlyMemory<byte>.Empty)")]
    [InlineData("typed.ProduceAsync(bytes, maybe.AsMemory())")]
    [InlineData("typed.ProduceAsync(memory, maybe ?? bytes)")]
    [InlineData("maybe is null ? null : typed.ProduceAsync(memory, maybe)")]
    [InlineData("nullable.ProduceAsync(\"k\", null)")]
    [InlineData("arrays.ProduceAsync(\"k\", maybe)")]
    [InlineData("new ProducerRecord(\"t\", maybe, null)")]
    [InlineData("memory.Equals(maybe)")]
    [InlineData("typed.ProduceAsync(new byte[1], System.Text.Encoding.UTF8.GetBytes(\"a\"))", "disable")]
    public async Task Other_keys_and_values_compile(string call, string nullable = "enable") =>
        Assert.Empty(await CompileAsync(call, nullable));

    private static async Task<IEnumerable<Diagnostic>> CompileAsync(string call, string nullable)
    {
        string source = $$"""
            #nullable {{nullable}}
            using System;
            using Moldau.Client.Producing;

            static class Calls
            {
                static object? Run(
                    Producer<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> typed,
                    Producer<string, ReadOnlyMemory<byte>?> nullable,
                    Producer<string, byte[]> arrays,
                    ReadOnlyMemory<byte> memory,
                    byte[] bytes,
                    byte[]? maybe
                ) => {{call}};
            }
            """;
        CancellationToken token = TestContext.Current.CancellationToken;
        ImmutableArray<Diagnostic> all = await CSharpCompilation
            .Create(
                "Shop",
                [CSharpSyntaxTree.ParseText(source, cancellationToken: token)],
                References,
                new(OutputKind.DynamicallyLinkedLibrary)
            )
            .WithAnalyzers([new NullArrayAnalyzer()])
            .GetAllDiagnosticsAsync(token);
        return all.Where(static each => each.Severity == DiagnosticSeverity.Error);
    }
}
