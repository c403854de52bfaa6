using Microsoft.CodeAnalysis;
using Moldau.House.Tests;

namespace Moldau.Api.Tests;

/// <summary>
/// Guards the types of internal packages that users see, which the public API analyzer cannot separate from the rest of their assemblies.
/// With MOLDAU_WRITE_API=1 the tests update <c>PublicAPI.Unshipped.txt</c>.
/// </summary>
public sealed class PublicApiTests
{
    private const string Header = "# The types that Moldau's packages expose to users. Checked by tests/repository/Moldau.Api.Tests.";

    private static VisibleTypes Visible => VisibleTypes.Instance;

    private static IEnumerable<SourceProject> InternalPackages => SourceProject.All.Where(static project => project.IsInternalPackage);

    [Fact]
    public void Every_library_for_users_that_can_expose_an_internal_package_is_examined() =>
        Assert.Empty(
            from project in SourceProject.All
            where project.IsUserLibrary && project.References.Any() && !Visible.Of(project).Any()
            select project.Name
        );

    [Theory]
    [InlineData("TopicPartition", true)]
    [InlineData("RecordHeader", true)]
    [InlineData("AvroRecord", true)] // a type argument
    [InlineData("AvroField", true)] // only in members of other internal types
    [InlineData("AvroUnionSchema", true)] // a subclass
    [InlineData("ErrorCodeNames", true)] // extension methods
    [InlineData("ObjectStoreException", true)] // a documented exception
    [InlineData("FetchRequest", false)] // generated
    [InlineData("RecordBatchBuilder", false)]
    [InlineData("PartitionLog", false)]
    public void A_type_of_an_internal_package_is_visible_only_if_users_can_reach_it(string name, bool isVisible) =>
        Assert.Equal(isVisible, InternalPackages.SelectMany(Visible.Of).Any(type => type.Name == name));

    [Fact]
    public void Nothing_that_was_shipped_has_changed() =>
        AssertNone(
            "These shipped members have changed, or are no longer visible:",
            InternalPackages.SelectMany(static project => Listed(project, "Shipped").Except(Actual(project)))
        );

    [Fact]
    public void What_is_visible_and_not_shipped_is_listed_as_unshipped()
    {
        List<string> differences = [];
        foreach (SourceProject project in InternalPackages)
        {
            string[] listed = Listed(project, "Unshipped");
            string[] unshipped = [.. Actual(project).Except(Listed(project, "Shipped")).Order(StringComparer.Ordinal)];
            string[] changes =
            [
                .. unshipped.Except(listed).Select(static line => $"+ {line}"),
                .. listed.Except(unshipped).Select(static line => $"- {line}"),
            ];
            if (changes.Length > 0 && Environment.GetEnvironmentVariable("MOLDAU_WRITE_API") == "1")
                File.WriteAllText(PathOf(project, "Unshipped"), string.Join('\n', [Header, .. unshipped, ""]));
            else
                differences.AddRange(changes);
        }

        AssertNone(
            "The API has changed. If that is intended, run: MOLDAU_WRITE_API=1 dotnet run --project tests/repository/Moldau.Api.Tests",
            differences
        );
    }

    [Fact]
    public void Every_visible_type_and_member_has_XML_documentation() =>
        AssertNone(
            "These have no XML documentation:",
            from type in Visible.All
            from symbol in VisibleTypes
                .MembersOf(type)
                .Where(member => type.TypeKind != TypeKind.Delegate && IsDeclared(member))
                .Append(type)
            where Visible.DocumentationOf(symbol) is null
            select symbol.ToDisplayString()
        );

    private static bool IsDeclared(ISymbol member) =>
        member is not (IMethodSymbol { AssociatedSymbol: not null } or IMethodSymbol { MethodKind: MethodKind.Constructor, Parameters: [] })
        && !member.GetAttributes().Any(static attribute => attribute.AttributeClass?.Name == "CompilerGeneratedAttribute");

    private static IEnumerable<string> Actual(SourceProject project) => Visible.Of(project).SelectMany(ApiLines.Of);

    private static string PathOf(SourceProject project, string list) =>
        Path.Combine(Repository.Root, project.Folder, $"PublicAPI.{list}.txt");

    private static string[] Listed(SourceProject project, string list) =>
        File.Exists(PathOf(project, list))
            ? [.. File.ReadLines(PathOf(project, list)).Where(static line => line is not ("" or ['#', ..]))]
            : [];

    private static void AssertNone(string problem, IEnumerable<string> lines)
    {
        string[] sorted = [.. lines.Order(StringComparer.Ordinal)];
        Assert.True(sorted.Length == 0, string.Join(Environment.NewLine, [problem, .. sorted]));
    }
}
