"""Creates the course's pages, generates what they quote, and checks them."""
