extension String {
    /// The text without the spaces, tabs and line ends at its beginning and its end.
    package var withoutOuterSpaces: String {
        var text = drop(while: \.isWhitespace)
        while text.last?.isWhitespace == true { text.removeLast() }
        return String(text)
    }
}
