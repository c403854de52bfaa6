using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Moldau.Client.Analyzers;

/// <summary>Reports a null array that C# converts to empty memory on its way into the key or value of a record.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class NullArrayAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor Rule = new(
        "MOLDAU100",
        "A null array becomes an empty key or value",
        "A null here is converted to an empty {0}, which is neither a tombstone nor a missing key. Use byte[] as the type of the key or value, or call AsMemory() if empty is meant.",
        "Reliability",
        DiagnosticSeverity.Error,
        isEnabledByDefault: true
    );

    /// <inheritdoc/>
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => ImmutableArray.Create(Rule);

    /// <inheritdoc/>
    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterOperationAction(Check, OperationKind.Conversion);
    }

    private static void Check(OperationAnalysisContext context)
    {
        var conversion = (IConversionOperation)context.Operation;
        if (conversion is not { IsImplicit: true, OperatorMethod: { } method } || !TakesArrayToMemory(method))
            return;
        if (IsPartOfRecord(conversion) && MayBeNull(conversion.Operand))
        {
            string type = method.ReturnType.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat);
            context.ReportDiagnostic(Diagnostic.Create(Rule, conversion.Syntax.GetLocation(), type));
        }
    }

    private static bool TakesArrayToMemory(IMethodSymbol method) =>
        method.ContainingType is { Name: "ReadOnlyMemory" or "Memory" or "ArraySegment", ContainingNamespace.Name: "System" }
        && method.Parameters[0].Type is IArrayTypeSymbol { ElementType.SpecialType: SpecialType.System_Byte };

    // Keys and values are type parameters in the typed API, and NullableBytes in the other.
    private static bool IsPartOfRecord(IOperation value) =>
        value.Parent switch
        {
            IConversionOperation
            or IConditionalOperation
            or ICoalesceOperation
            or ISwitchExpressionArmOperation
            or ISwitchExpressionOperation => IsPartOfRecord(value.Parent),
            IArgumentOperation { Parameter: { } parameter } => TakesKeyOrValue(parameter, parameter.OriginalDefinition.Type),
            ISimpleAssignmentOperation { Target: IPropertyReferenceOperation target } => TakesKeyOrValue(
                target.Property,
                target.Property.OriginalDefinition.Type
            ),
            _ => false,
        };

    private static bool TakesKeyOrValue(ISymbol member, ITypeSymbol declared) =>
        declared is ITypeParameterSymbol or { Name: "NullableBytes" }
        && member.ContainingAssembly?.Name.StartsWith("Moldau.", StringComparison.Ordinal) == true;

    private static bool MayBeNull(IOperation array)
    {
        if (array is IConversionOperation { IsImplicit: true } conversion)
            return MayBeNull(conversion.Operand);
        if (array.ConstantValue is { HasValue: true, Value: null })
            return true;
        NullableFlowState flow = array.SemanticModel!.GetTypeInfo(array.Syntax).Nullability.FlowState;
        NullableAnnotation declared = array switch
        {
            ILocalReferenceOperation local => local.Local.NullableAnnotation,
            IParameterReferenceOperation parameter => parameter.Parameter.NullableAnnotation,
            IFieldReferenceOperation field => field.Field.NullableAnnotation,
            IPropertyReferenceOperation property => property.Property.NullableAnnotation,
            IInvocationOperation call => call.TargetMethod.ReturnNullableAnnotation,
            IArrayCreationOperation => NullableAnnotation.NotAnnotated,
            _ => NullableAnnotation.Annotated,
        };
        // Code without nullable annotations has no flow state, and its symbols may be null wherever they are used.
        return flow == NullableFlowState.MaybeNull
            || declared == NullableAnnotation.None
            || (flow == NullableFlowState.None && declared == NullableAnnotation.Annotated);
    }
}
