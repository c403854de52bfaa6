using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Moldau.House.Tests;

/// <summary>Checks <c>tests/support/quick.txt</c>, which selects the tests of <c>./test.sh</c> without options.</summary>
public sealed partial class QuickTestsTests
{
    private static readonly string[] OnlyFull = ["Moldau.Compat", "Moldau.Load.Tests"];

    private static readonly ILookup<string, string[]> Lines = Repository
        .Read("tests/support/quick.txt")
        .Split('\n')
        .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        .Where(static words => words is [not "#", ..])
        .ToLookup(static words => words[0], static words => words[1..]);

    private static readonly SortedDictionary<string, string> TestProjects = Repository.Projects("tests");

    private static IEnumerable<string> QuickProjects =>
        TestProjects.Keys.Where(static name => name.EndsWith(".Tests", StringComparison.Ordinal) || name == "Moldau.Fuzz").Except(OnlyFull);

    [Fact]
    public void Each_listed_name_selects_a_test() =>
        Assert.Empty(
            from project in Lines
            let tests = Repository.SourceFiles(TestProjects[project.Key]).SelectMany(TestsIn).ToArray()
            from name in project.SelectMany(static names => names)
            where !tests.Any(test => test.Contains($".{name.TrimStart('-')}", StringComparison.Ordinal))
            select $"{project.Key} {name}"
        );

    [Fact]
    public void A_project_that_starts_nodes_lists_its_quick_tests() =>
        Assert.Empty(
            from project in QuickProjects
            where References(project).Intersect(["Moldau.Broker", "Moldau.Simulation"]).Any()
            where !Lines.Contains(project)
            select project
        );

    [Fact]
    public void Each_project_of_the_product_has_quick_tests() =>
        Assert.Empty(Repository.Projects("src").Keys.Except(QuickProjects.SelectMany(References)));

    /// <summary>Returns the names of the projects that a test project refers to, directly or not.</summary>
    private static HashSet<string> References(string project)
    {
        HashSet<string> found = [];
        Visit(Path.Combine(Repository.Root, TestProjects[project], $"{project}.csproj"));
        return found;

        void Visit(string file)
        {
            foreach (XElement reference in XDocument.Load(file).Descendants("ProjectReference"))
            {
                string path = Path.Combine(Path.GetDirectoryName(file)!, reference.Attribute("Include")!.Value);
                if (found.Add(Path.GetFileNameWithoutExtension(path)))
                    Visit(path);
            }
        }
    }

    /// <summary>Returns the full names of the public methods in a file, whose class has the name of the file.</summary>
    private static IEnumerable<string> TestsIn(string file)
    {
        string text = Repository.Read(file),
            type = $"{Namespace().Match(text).Groups[1].Value}.{Path.GetFileNameWithoutExtension(file)}";
        return Method().Matches(text).Select(match => $"{type}.{match.Groups[1].Value}");
    }

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"public (?:async )?(?:void|Task) (\w+)\(")]
    private static partial Regex Method();
}
