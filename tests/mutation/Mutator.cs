using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using static Microsoft.CodeAnalysis.CSharp.SyntaxFactory;
using static Microsoft.CodeAnalysis.CSharp.SyntaxKind;

namespace BloomCoin.Mutation;

/// <summary>
/// Puts calls of <see cref="Mutants.Pick"/> into a source file. A mutant fixes a condition, moves a boundary, or omits a statement, a term,
/// a part of a pattern or a changed member.
/// </summary>
/// <param name="file">The file's name without its extension.</param>
/// <param name="mutants">Gets the mutants.</param>
internal sealed class Mutator(string file, List<Mutant> mutants) : CSharpSyntaxRewriter
{
    public override SyntaxNode? Visit(SyntaxNode? node)
    {
        if (node is PatternSyntax or ParameterSyntax or AttributeSyntax or FieldDeclarationSyntax) return node;
        var visited = base.Visit(node);
        if (node is ExpressionStatementSyntax statement && CanOmit(statement))
            return ParseStatement($"{{ if ({Pick(node, "true", "false", "nothing")}) {visited} }}");
        if (node is not ExpressionSyntax expression) return visited;

        // The variables of a pattern must stay assigned, so it can only be made to fail.
        if (expression is IsPatternExpressionSyntax test && Declares(test.Pattern))
        {
            return ParseExpression(test.Pattern is UnaryPatternSyntax
                ? $"({visited} || {Pick(node, "false", "true", "true")})"
                : $"({visited} && {Pick(node, "true", "false", "false")})");
        }

        return Change(expression).Aggregate(visited, (inner, other) => ParseExpression($" {Pick(node, $"{inner}", other, other)} "));
    }

    private static IEnumerable<string> Change(ExpressionSyntax expression)
    {
        if (expression.Kind() is TrueLiteralExpression or FalseLiteralExpression)
            return expression.Parent is WhileStatementSyntax ? [] : [expression.IsKind(TrueLiteralExpression) ? "false" : "true"];
        var canRepeat = !Declares(expression) && !expression.DescendantNodes().OfType<AwaitExpressionSyntax>().Any();
        return [.. canRepeat ? Vary(expression) : [], .. IsCondition(expression) ? (string[])["true", "false"] : []];
    }

    private static IEnumerable<string> Vary(ExpressionSyntax expression) => expression switch
    {
        BinaryExpressionSyntax { OperatorToken.Text: "<" or ">" } one => [$"{one.Left} {one.OperatorToken}= {one.Right}"],
        BinaryExpressionSyntax { OperatorToken.Text: "<=" or ">=" } one => [$"{one.Left} {one.OperatorToken.Text[0]} {one.Right}"],
        BinaryExpressionSyntax { OperatorToken.Text: "+" or "-", Right: LiteralExpressionSyntax } one => [$"{one.Left}"],
        InvocationExpressionSyntax call when $"{call.Expression}" is "Math.Max" or "Math.Min" =>
            call.ArgumentList.Arguments.Select(argument => $"{argument}"),
        IsPatternExpressionSyntax { Pattern: BinaryPatternSyntax both } test =>
            [$"{test.Expression} is {both.Left}", $"{test.Expression} is {both.Right}"],
        IsPatternExpressionSyntax { Pattern: RecursivePatternSyntax { PropertyPatternClause.Subpatterns: var parts } } test =>
            parts.Select(part => $"{test.RemoveNode(part, SyntaxRemoveOptions.KeepNoTrivia)}"),
        { Parent: AssignmentExpressionSyntax { Parent.Parent: WithExpressionSyntax copy } member }
            when member.Right == expression && copy.Initializer.Expressions.Count > 1 => [$"{copy.Expression}.{member.Left}"],
        _ => [],
    };

    /// <summary>Returns whether an expression is a condition that does not consist of further ones.</summary>
    private static bool IsCondition(ExpressionSyntax expression) => expression.Kind() switch
    {
        LogicalAndExpression or LogicalOrExpression or LogicalNotExpression or SyntaxKind.ParenthesizedExpression => false,
        EqualsExpression or NotEqualsExpression or LessThanExpression or LessThanOrEqualExpression or GreaterThanExpression
            or GreaterThanOrEqualExpression or SyntaxKind.IsPatternExpression => true,
        _ => expression.Parent is IfStatementSyntax or WhereClauseSyntax
            || expression.Parent!.Kind() is LogicalAndExpression or LogicalOrExpression or LogicalNotExpression
            || (expression.Parent as ConditionalExpressionSyntax)?.Condition == expression,
    };

    private static bool Declares(SyntaxNode node) => node.DescendantNodes().OfType<SingleVariableDesignationSyntax>().Any();

    private static bool CanOmit(ExpressionStatementSyntax statement) => statement.Expression is not AssignmentExpressionSyntax assignment
        || !(Declares(assignment.Left) || statement.Ancestors().OfType<MethodDeclarationSyntax>()
            .SelectMany(method => method.ParameterList.Parameters)
            .Any(parameter => parameter.Modifiers.Any(OutKeyword) && parameter.Identifier.Text == $"{assignment.Left}"));

    private string Pick(SyntaxNode place, string original, string mutated, string shown)
    {
        var change = string.Join(' ', $"{place} -> {shown}".Split('\n', StringSplitOptions.TrimEntries));
        mutants.Add(new Mutant(mutants.Count, file, place.GetLocation().GetLineSpan().StartLinePosition.Line + 1, change));
        return $"global::{typeof(Mutants).FullName}.Pick({mutants[^1].Id}, ({original}), {mutated})";
    }
}
